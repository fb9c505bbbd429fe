import type { Member, Operation } from '@kubelab/inspect/members';
import type { Timing } from '@kubelab/inspect/stopwatch';
import { ApiError, asApiError, askJson } from './http.ts';
import { relistAll } from './live-list.ts';
import type { Moment } from './moment.ts';
import { source } from './source.ts';
import { Store } from './store.ts';

export type { Member, Operation };

export interface Lab {
  readonly name: string;
  readonly driver: string;
  /** If `error` is set, these are the last known members, or none. */
  readonly members: readonly Member[];
  readonly error?: ApiError;
}

export const lab = new Store<Lab | undefined>(undefined);

/** The latest faults, oldest first, and the value of `performance.now()` when they arrived. */
export const timings = new Store<{ readonly list: readonly Timing[]; readonly readMs: number }>({
  list: [],
  readMs: 0,
});

/** Returns the lab's state at `at`. Past component states are only available in a recording. */
export function labAt(present: Lab | undefined, at: Moment | undefined): Lab | undefined {
  if (at === undefined || present === undefined) return present;
  return source.replay && { ...present, members: source.replay.membersAt(at.timeMs) };
}

const PAUSE_MS = { calm: 1000, timing: 250, forbidden: 15_000 };
/** A paused server accepts requests, and never responds. */
const ANSWER_MS = 8000;

/** Numbers the page's requests, so that a late response does not replace a newer one. */
const reads = { sent: 0, shown: 0 };

/** Polls the lab's components while the browser tab is visible. */
export async function followLab(): Promise<never> {
  for (;;) {
    if (!document.hidden || lab.value === undefined) await readLab();
    await new Promise((resolve) => setTimeout(resolve, pauseMs()));
  }
}

function pauseMs(): number {
  const error = lab.value?.error;
  if (error !== undefined) return error.code === 403 ? PAUSE_MS.forbidden : PAUSE_MS.calm;
  return timings.value.list.some(({ isOver }) => !isOver) ? PAUSE_MS.timing : PAUSE_MS.calm;
}

async function readLab(): Promise<void> {
  const [number, signal] = [++reads.sent, AbortSignal.timeout(ANSWER_MS)];
  const answer = await askJson<Lab & { timings?: Timing[] }>('/control/v1/lab', { signal }).catch(
    (error: unknown) => (signal.aborted ? ApiError.noResponse() : asApiError(error)),
  );
  if (number < reads.shown) return;
  reads.shown = number;

  const before = lab.value ?? { name: '', driver: '', members: [] };
  if (answer instanceof ApiError) {
    if (before.error?.message !== answer.message) lab.set({ ...before, error: answer });
    return;
  }

  const { name, driver, members, timings: list = [] } = answer;
  const next = { name, driver, members };
  // A watch stays open and silent if its API server is paused or cut off.
  const usable = usableApiServers(next);
  if (usableApiServers(before).some((server) => !usable.includes(server))) relistAll();
  if (JSON.stringify(next) !== JSON.stringify(lab.value)) lab.set(next);
  if (JSON.stringify(list) !== JSON.stringify(timings.value.list))
    timings.set({ list, readMs: performance.now() });
}

function usableApiServers({ members }: Lab): string[] {
  return members.flatMap(({ name, kind, state, isCut }) =>
    kind === 'apiserver' && state === 'running' && !isCut ? [name] : [],
  );
}

export async function operate(member: string, operation: Operation): Promise<void> {
  await askJson(`/control/v1/members/${encodeURIComponent(member)}/${operation}`, { method: 'POST' });
  await readLab();
}
