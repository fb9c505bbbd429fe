export interface SimulationOptions {
  readonly seed: number;
  /** The number of events to simulate while faults are injected, before the recovery phase begins. */
  readonly eventCount: number;
  readonly onLine?: (line: string, event: string) => void;
}

export interface SimulationResult {
  readonly seed: number;
  /** SHA-256 of the trace. */
  readonly digest: string;
  readonly eventCount: number;
  readonly simulatedMs: number;
  readonly revision: number;
  readonly operationCount: number;
  readonly answeredCount: number;
  readonly watchEventCount: number;
  readonly leaderCount: number;
  readonly keysSearched: number;
  /**
   * True if a crash left the cluster unrecoverable. This happens when only a retired machine still knows the
   * member list, because a retired machine is not allowed to restart with its data.
   */
  readonly isLost: boolean;
}

/**
 * Whether this is a disk error. A disk error makes the process exit, and the process may then be restarted.
 */
export function isDiskError(error: unknown): boolean {
  return error instanceof Error && 'code' in error && (error.code === 'EIO' || error.code === 'ENOSPC');
}

export function textOf(error: unknown): string {
  return error instanceof Error ? `${error.name}: ${error.message}` : String(error);
}
