export interface SimulationOptions {
  readonly seed: number;
  /** Number of events with faults, before the healing begins. */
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
   * True if a crash left the cluster unrecoverable. This happens when the only machine that still knows the member list has been retired,
   * and so may not restart with its data.
   */
  readonly isLost: boolean;
}

/** Whether this is a disk error. A disk error makes the process exit, and the process may then be restarted. */
export function isDiskError(error: unknown): boolean {
  return error instanceof Error && 'code' in error && (error.code === 'EIO' || error.code === 'ENOSPC');
}

export function textOf(error: unknown): string {
  return error instanceof Error ? `${error.name}: ${error.message}` : String(error);
}
