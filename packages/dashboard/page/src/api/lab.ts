import { askJson, sentenceOf } from './http.ts';
import { Store } from './store.ts';

/** A member as the control service describes it. */
export interface Member {
  readonly name: string;
  readonly kind: string;
  readonly state: 'running' | 'paused' | 'restarting' | 'down';
  readonly isCut: boolean;
  readonly store?: StoreStatus;
  /** The path of upstream's program, if the member is not kubelab's own. */
  readonly program?: string;
  /** Only said of upstream's programs, because their Leases do not name them. */
  readonly isLeader?: boolean;
}

export interface StoreStatus {
  readonly id: string;
  readonly leader: string;
  readonly isLearner: boolean;
  readonly term: number;
  readonly index: number;
  readonly appliedIndex: number;
  readonly revision: number;
  readonly dbSizeBytes: number;
}

export interface Lab {
  readonly name: string;
  readonly driver: string;
  readonly members: readonly Member[];
  /** The last fault that a command caused, with its time in milliseconds since 1970. */
  readonly lastFault?: { readonly member: string; readonly atMs: number };
  readonly error?: string;
}

export type Operation = 'kill' | 'pause' | 'resume' | 'start' | 'stop' | 'cut' | 'reconnect';

export const lab = new Store<Lab | undefined>(undefined);

const CALM_MS = 1000;
/** Polling interval while a stopwatch runs. */
const CLOSE_MS = 250;

// The page polls the lab once for all its views.
let intervalMs = CALM_MS;
let last = '';

export function watchClosely(isClose: boolean): void {
  intervalMs = isClose ? CLOSE_MS : CALM_MS;
}

/** Polls the members as long as the page is visible. */
export async function followLab(): Promise<never> {
  for (;;) {
    if (!document.hidden) await readLab();
    await new Promise((resolve) => setTimeout(resolve, intervalMs));
  }
}

async function readLab(): Promise<void> {
  try {
    const answer = await askJson<Lab>('/control/v1/lab');
    const text = JSON.stringify(answer);
    if (text !== last) lab.set(answer);
    last = text;
  } catch (error) {
    const { name = '', driver = '', members = [] } = lab.value ?? {};
    const sentence = sentenceOf(error);
    if (lab.value?.error !== sentence) lab.set({ name, driver, members, error: sentence });
    last = '';
  }
}

export async function operate(member: string, operation: Operation): Promise<void> {
  await askJson(`/control/v1/members/${encodeURIComponent(member)}/${operation}`, { method: 'POST' });
  await readLab();
}
