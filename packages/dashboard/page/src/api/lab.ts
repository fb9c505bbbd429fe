import { errorMessage } from '@kubelab/component-base/errors';
import type { Member, Operation } from '@kubelab/inspect/members';
import { askJson } from './http.ts';
import type { Moment } from './moment.ts';
import { source } from './source.ts';
import { Store } from './store.ts';

export type { Member, Operation };

export interface Lab {
  readonly name: string;
  readonly driver: string;
  readonly members: readonly Member[];
  /** The last fault that a command injected, with its time in milliseconds since the epoch. */
  readonly lastFault?: { readonly member: string; readonly atMs: number };
  /** Whether a save or a reset is running. */
  readonly isBusy?: boolean;
  readonly error?: string;
}

export const lab = new Store<Lab | undefined>(undefined);

/** Returns the lab's state at `at`. Past component states are only available in a recording. */
export function labAt(present: Lab | undefined, at: Moment | undefined): Lab | undefined {
  if (at === undefined || present === undefined) return present;
  return source.replay && { ...present, members: source.replay.membersAt(at.timeMs) };
}

const CALM_MS = 1000;
/** Polling interval while a stopwatch runs. */
const CLOSE_MS = 250;

// The polling interval, which all views on the page share.
let intervalMs = CALM_MS;
let last = '';

export function watchClosely(isClose: boolean): void {
  intervalMs = isClose ? CLOSE_MS : CALM_MS;
}

/** Polls the lab's components while the browser tab is visible. */
export async function followLab(): Promise<never> {
  for (;;) {
    if (!document.hidden || lab.value === undefined) await readLab();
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
    const sentence = errorMessage(error);
    if (lab.value?.error !== sentence) lab.set({ name, driver, members, error: sentence });
    last = '';
  }
}

export async function operate(member: string, operation: Operation): Promise<void> {
  await askJson(`/control/v1/members/${encodeURIComponent(member)}/${operation}`, { method: 'POST' });
  await readLab();
}
