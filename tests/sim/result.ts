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
  /** True if, after a crash, only a machine that the operator had retired knew the members. */
  readonly isLost: boolean;
}

/** A failed disk ends the process, which may be restarted. */
export function isDiskError(error: unknown): boolean {
  return error instanceof Error && 'code' in error && (error.code === 'EIO' || error.code === 'ENOSPC');
}

export function textOf(error: unknown): string {
  return error instanceof Error ? `${error.name}: ${error.message}` : String(error);
}
