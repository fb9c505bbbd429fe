/** Settings of a member that flags may change. */
export interface Tuning {
  /** Size limit of one request in the log: `--max-request-bytes`. */
  readonly requestBytesMax: number;
  /** Number of operations in one transaction, including nested ones: `--max-txn-ops`. */
  readonly txnOpsMax: number;
  /**
   * Number of entries kept in memory after a checkpoint, so that a member that is a little behind needs no
   * snapshot.
   */
  readonly catchUpEntries: number;
  /** Requests that take longer to apply are logged and counted as slow. */
  readonly slowApplyMs: number;
  /** Size of one fragment of a watch response, for clients that allow fragments. */
  readonly fragmentBytesMax: number;
  /** Enables pre-vote: a member checks whether it could win an election before starting one. */
  readonly preVote: boolean;
}

/**
 * These are etcd's defaults, except that `catchUpEntries` is lower. Checkpoints are cheaper in etcd-lite, so
 * it keeps fewer log entries.
 */
export const DEFAULT_TUNING: Tuning = {
  requestBytesMax: 1.5 * 1024 * 1024,
  txnOpsMax: 128,
  catchUpEntries: 1000,
  slowApplyMs: 100,
  fragmentBytesMax: 2 * 1024 * 1024,
  preVote: true,
};

/** Stands for "no quota". It is a finite number, so that it can be sent in messages. */
export const NO_QUOTA_BYTES = Number.MAX_SAFE_INTEGER;

/** Returns etcd's request timeout, which is long enough for two elections. */
export function requestTimeoutMs(electionMs: number): number {
  return 5000 + 2 * electionMs;
}
