import { type Store, StoreError, type TxnRequest } from '../../../../packages/apiserver/src/store/store.ts';
import { MemoryStore } from '../../../../packages/apiserver/src/testing/memory-store.ts';
import { type Caller, callers } from './api-connection.ts';
import { type Network, Pipe } from './network.ts';
import type { Run, World } from './world.ts';

export interface Commit {
  readonly ops: TxnRequest['success'];
  readonly revision: number;
  /** The API server that sent the transaction, or `etcd` if a lease expired. */
  readonly server: string;
  readonly caller: Caller | undefined;
  /** If a listener sets this, the API server does not learn that the transaction succeeded. */
  losesResponse?: boolean;
}

/** The topic of the pipes that carry etcd's watch events. */
export const STORE_WATCH = 'the etcd watch';
/** The default of the etcd client. */
const TIMEOUT_MS = 10_000;

/** Puts the API server's in-memory test store on the simulated network, and expires its leases. */
export class Etcd {
  readonly memory = new MemoryStore();
  readonly listeners = new Set<(commit: Commit) => void>();
  /** A transaction fails without any effect if one of these functions returns true for its keys. */
  readonly vetoes = new Set<(write: Pick<Commit, 'ops' | 'caller'>) => boolean>();
  /**
   * A transaction waits for the promise that one of these functions returns, and is dropped if that gives
   * false.
   */
  readonly delays = new Set<(write: Pick<Commit, 'ops' | 'caller'>) => Promise<boolean> | undefined>();
  readonly #run: Run;
  readonly #network: Network;
  readonly #leaseEnds = new Map<string, number>();

  constructor(world: World, network: Network) {
    this.#run = world.spawn('etcd');
    this.#network = network;
  }

  connect(client: Run): Store {
    const { memory } = this;
    const up = new Pipe(this.#network, client, this.#run);
    const down = new Pipe(this.#network, this.#run, client);
    const call = <T>(work: () => Promise<T>) =>
      new Promise<T>((resolve, reject) => {
        const timer = client.clock.setTimer(TIMEOUT_MS, () =>
          reject(new StoreError('unknown', 'context deadline exceeded', { isOverdue: true })),
        );
        up.send(() => {
          const result = work();
          const respond = () =>
            down.send(() => {
              timer.cancel();
              resolve(result);
            });
          result.then(respond, respond);
        });
      });
    return {
      range: (request) => call(() => memory.range(request)),
      compact: (revision) => call(() => memory.compact(revision)),
      txn: (request) => {
        const caller = callers.getStore();
        return call(() => this.#txn(request, client.node, caller));
      },
      leaseGrant: (seconds) =>
        call(async () => {
          const lease = await memory.leaseGrant(seconds);
          this.#leaseEnds.set(lease, this.#run.clock.monotonic() + seconds * 1000);
          return lease;
        }),
      watch: (request, handlers) => {
        const pipe = new Pipe(this.#network, this.#run, client, STORE_WATCH);
        let isOpen = true;
        const send = (deliver: () => void) => pipe.send(() => isOpen && deliver());
        const watch = memory.watch(request, {
          onEvents: (events, revision) => send(() => handlers.onEvents(events, revision)),
          onProgress: (revision) => send(() => handlers.onProgress(revision)),
          onConnected: (revision) => send(() => handlers.onConnected?.(revision)),
          onClosed: (reason) => send(() => handlers.onClosed(reason)),
        });
        const close = () => {
          isOpen = false;
          watch.close();
        };
        client.onExit.add(close);
        return { requestProgress: () => up.send(() => watch.requestProgress()), close };
      },
      close: () => undefined,
    };
  }

  async #txn(request: TxnRequest, server: string, caller?: Caller) {
    for (const wait of [...this.delays].flatMap((delay) => delay({ ops: request.success, caller }) ?? []))
      if (!(await wait)) throw new StoreError('unknown', 'etcdserver: request timed out');
    for (const veto of this.vetoes)
      if (veto({ ops: request.success, caller }))
        throw new StoreError('unknown', 'etcdserver: leader changed');
    const result = await this.memory.txn(request);
    if (!result.succeeded) return result;
    const { revision } = result;
    for (const op of request.success)
      if (op.type === 'put' && op.lease !== undefined) this.#expire(op.key, revision, op.lease);
    const commit: Commit = { ops: request.success, revision, server, caller };
    for (const listener of this.listeners) listener(commit);
    if (commit.losesResponse === true) throw new StoreError('unknown', 'etcdserver: leader changed');
    return result;
  }

  #expire(key: string, modRevision: number, lease: string): void {
    const { clock } = this.#run;
    const request = {
      compare: [{ key, modRevision }],
      success: [{ type: 'delete', key }],
      failure: [],
    } as const;
    clock.setTimer(
      (this.#leaseEnds.get(lease) ?? 0) - clock.monotonic(),
      () => void this.#txn(request, 'etcd'),
    );
  }
}
