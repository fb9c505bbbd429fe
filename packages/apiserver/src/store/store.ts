/**
 * The storage interface that the API server uses. It follows etcd's data model, with string keys. Revisions
 * are safe integers.
 */
export interface Store {
  range(request: RangeRequest): Promise<RangeResult>;
  txn(request: TxnRequest): Promise<TxnResult>;
  /** Grants a lease for `ttlSeconds`. Keys that were written with its id are deleted when it expires. */
  leaseGrant(ttlSeconds: number): Promise<LeaseId>;
  compact(revision: number): Promise<void>;
  /** Starts a watch that calls the handlers in revision order, and resumes after a lost connection. */
  watch(request: StoreWatchRequest, handlers: StoreWatchHandlers): StoreWatch;
  close(): void;
  /** Returns why KMS plugins are unavailable, or undefined if all are available. */
  keysProblem?(): Promise<string | undefined>;
}

export type LeaseId = string;

export interface KeyValue {
  readonly key: string;
  readonly value: Uint8Array;
  readonly modRevision: number;
  /**
   * An error message, set if the value cannot be decrypted because its encryption key is missing or wrong. In
   * that case, `value` is empty.
   */
  readonly unreadable?: string;
  /** True if the value should be written again, because it has an old form or an old encryption key. */
  readonly isOutdated?: boolean;
}

/** A linearizable read. `rangeEnd` is exclusive, and absent for a single key. */
export interface RangeRequest {
  readonly key: string;
  readonly rangeEnd?: string;
  readonly limit?: number | undefined;
  readonly revision?: number | undefined;
  readonly countOnly?: boolean;
}

export interface RangeResult {
  /** The revision of the store at the time of the response. */
  readonly revision: number;
  readonly kvs: readonly KeyValue[];
  /** Number of all keys in the range, regardless of the limit. */
  readonly count: number;
}

/**
 * An etcd transaction. If all comparisons hold, the `success` operations are applied in one revision.
 * Otherwise the `failure` keys are read.
 */
export interface TxnRequest {
  readonly compare: readonly Compare[];
  readonly success: readonly StoreOp[];
  /** Keys to read if a comparison fails. */
  readonly failure: readonly string[];
}

/** `modRevision` 0 means that the key does not exist. */
export interface Compare {
  readonly key: string;
  readonly modRevision: number;
}

export type StoreOp =
  | {
      readonly type: 'put';
      readonly key: string;
      readonly value: Uint8Array;
      readonly lease?: LeaseId | undefined;
    }
  | { readonly type: 'delete'; readonly key: string };

export interface TxnResult {
  readonly succeeded: boolean;
  readonly revision: number;
  /** The result for each key of `failure`, if a comparison has failed. */
  readonly found: readonly (KeyValue | undefined)[];
}

export interface StoreWatchRequest {
  readonly key: string;
  readonly rangeEnd: string;
  readonly startRevision: number;
}

export type StoreEvent =
  | { readonly type: 'put'; readonly kv: KeyValue }
  | { readonly type: 'delete'; readonly key: string; readonly modRevision: number };

export interface StoreWatchHandlers {
  /**
   * Receives watch events. All events of one revision arrive in the same call. `revision` is the store's
   * latest revision at that time.
   */
  onEvents(events: readonly StoreEvent[], revision: number): void;
  /** Called when all events up to `revision` have been delivered. */
  onProgress(revision: number): void;
  /**
   * Called when the watch connects or reconnects to an etcd member. `revision` is that member's current
   * revision.
   */
  onConnected?(revision: number): void;
  /**
   * Called when the watch cannot continue, because its start revision was compacted or the watch was
   * rejected.
   */
  onClosed(reason: 'compacted' | 'failed', error?: Error): void;
}

export interface StoreWatch {
  /** Requests an `onProgress` call soon. */
  requestProgress(): void;
  close(): void;
}

/**
 * An error from a store call. If `kind` is `unavailable`, the call had no effect; if it is `unknown`, the
 * call may have taken effect.
 */
export class StoreError extends Error {
  readonly kind: 'unavailable' | 'unknown' | 'compacted' | 'future-revision' | 'refused';
  /**
   * True if the call had already been waiting for etcd for a long time, so that another attempt is unlikely
   * to succeed.
   */
  readonly isOverdue: boolean;
  constructor(
    kind: StoreError['kind'],
    message: string,
    options?: ErrorOptions & { readonly isOverdue?: boolean },
  ) {
    super(message, options);
    this.name = 'StoreError';
    this.kind = kind;
    this.isOverdue = options?.isOverdue ?? false;
  }
}

/** Returns the range end for a prefix: the first key that sorts after all keys with this prefix. */
export function prefixEnd(prefix: string): string {
  const last = prefix.charCodeAt(prefix.length - 1);
  return prefix.slice(0, -1) + String.fromCharCode(last + 1);
}
