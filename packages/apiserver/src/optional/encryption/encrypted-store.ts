import type {
  KeyValue,
  LeaseId,
  RangeRequest,
  RangeResult,
  Store,
  StoreEvent,
  StoreWatch,
  StoreWatchHandlers,
  StoreWatchRequest,
  TxnRequest,
  TxnResult,
} from '../../store/store.ts';
import type { KmsProvider } from './kms.ts';
import { UnreadableValueError, type ValueTransformer } from './transformer.ts';

/**
 * A store that provides encryption at rest. It encrypts values on write and decrypts them on read. If a value
 * cannot be decrypted, the read returns the reason for the failure instead of the value.
 */
export class EncryptedStore implements Store {
  readonly #store: Store;
  #transformer: ValueTransformer;
  readonly #watches = new Map<StoreWatch, StoreWatchHandlers>();
  #hasUnreadable = false;

  readonly #plugins: () => readonly Pick<KmsProvider, 'check'>[];

  constructor(
    store: Store,
    transformer: ValueTransformer,
    plugins: () => readonly Pick<KmsProvider, 'check'>[] = () => [],
  ) {
    this.#store = store;
    this.#transformer = transformer;
    this.#plugins = plugins;
  }

  async keysProblem(): Promise<string | undefined> {
    const failures = await Promise.all(this.#plugins().map((plugin) => plugin.check()));
    const found = failures.flatMap((why, i) => (why === undefined ? [] : `kms-provider-${i}: ${why}`));
    return found.length > 1 ? `[${found.join(', ')}]` : found[0];
  }

  /**
   * Switches to new encryption keys. If the old keys could not decrypt some values, closes the watches so
   * that the cache reloads those values.
   */
  useTransformer(transformer: ValueTransformer): void {
    this.#transformer = transformer;
    if (!this.#hasUnreadable) return;
    this.#hasUnreadable = false;
    for (const [watch, handlers] of [...this.#watches]) {
      this.#watches.delete(watch);
      watch.close();
      handlers.onClosed('failed', new Error('the encryption keys have changed'));
    }
  }

  async range(request: RangeRequest): Promise<RangeResult> {
    const result = await this.#store.range(request);
    await this.#transformer.prepare(result.kvs);
    return { ...result, kvs: result.kvs.map((kv) => this.#read(kv)) };
  }

  async txn(request: TxnRequest): Promise<TxnResult> {
    const success = request.success.map((op) =>
      op.type === 'put' ? { ...op, value: this.#transformer.encrypt(op.key, op.value) } : op,
    );
    const result = await this.#store.txn({ ...request, success });
    await this.#transformer.prepare(result.found.filter((kv) => kv !== undefined));
    return { ...result, found: result.found.map((kv) => kv && this.#read(kv)) };
  }

  watch(request: StoreWatchRequest, handlers: StoreWatchHandlers): StoreWatch {
    const read = (event: StoreEvent): StoreEvent =>
      event.type === 'put' ? { type: 'put', kv: this.#read(event.kv) } : event;
    const closed: StoreWatchHandlers['onClosed'] = (reason, error) => {
      if (this.#watches.delete(opened)) handlers.onClosed(reason, error);
    };
    // The most recent delivery that is still pending. Later events wait for it, so that events stay in order
    // while a KMS plugin decrypts the encryption key for one of them.
    let waiting: Promise<void> | undefined;
    const inOrder = (deliver: () => void, prepared?: Promise<unknown>): void => {
      if (waiting === undefined && prepared === undefined) return deliver();
      const turn: Promise<void> = Promise.all([waiting, prepared])
        .then(() => {
          if (this.#watches.has(opened)) deliver();
        })
        .catch((error: unknown) => {
          watch.close();
          closed('failed', error instanceof Error ? error : new Error(String(error)));
        })
        .finally(() => {
          if (waiting === turn) waiting = undefined;
        });
      waiting = turn;
    };
    const watch = this.#store.watch(request, {
      onEvents: (events, revision) => {
        const puts = events.flatMap((event) => (event.type === 'put' ? [event.kv] : []));
        inOrder(() => handlers.onEvents(events.map(read), revision), this.#transformer.prepare(puts));
      },
      onProgress: (revision) => inOrder(() => handlers.onProgress(revision)),
      onConnected: (revision) => handlers.onConnected?.(revision),
      onClosed: (reason, error) => inOrder(() => closed(reason, error)),
    });
    const opened: StoreWatch = {
      requestProgress: () => watch.requestProgress(),
      close: () => {
        this.#watches.delete(opened);
        watch.close();
      },
    };
    this.#watches.set(opened, handlers);
    return opened;
  }

  leaseGrant(ttlSeconds: number): Promise<LeaseId> {
    return this.#store.leaseGrant(ttlSeconds);
  }

  compact(revision: number): Promise<void> {
    return this.#store.compact(revision);
  }

  close(): void {
    this.#store.close();
  }

  #read(kv: KeyValue): KeyValue {
    try {
      return { ...kv, ...this.#transformer.decrypt(kv.key, kv.value) };
    } catch (error) {
      if (!(error instanceof UnreadableValueError)) throw error;
      this.#hasUnreadable = true;
      return { ...kv, value: new Uint8Array(), unreadable: error.message };
    }
  }
}
