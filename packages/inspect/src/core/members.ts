/** A node or component of the lab, as reported by the control service. */
export interface Member {
  readonly name: string;
  readonly kind: string;
  readonly state: 'running' | 'paused' | 'restarting' | 'down';
  readonly isCut: boolean;
  readonly store?: StoreStatus;
  /** The path to the upstream binary, if the member runs one instead of kubelab's implementation. */
  readonly program?: string;
  /** Only set if the member is a leader whose leadership is not recorded in a Lease. */
  readonly isLeader?: boolean;
}

export interface StoreStatus {
  readonly id: string;
  readonly leader: string;
  readonly isLearner: boolean;
  readonly term: number;
  readonly index: number;
}

export type Operation = 'kill' | 'pause' | 'resume' | 'start' | 'stop' | 'cut' | 'reconnect';

/** The label that the recovery stopwatch shows for each fault. Operations without an entry are not faults. */
export const FAULTS: Partial<Record<Operation | 'reset', string>> = {
  kill: 'killed',
  stop: 'stopped',
  pause: 'paused',
  cut: 'cut off',
};
