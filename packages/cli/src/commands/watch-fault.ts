import { setTimeout as delay } from 'node:timers/promises';
import { formatTook, NO_FAILOVER, type Stage, type Timing } from '@kubelab/inspect/stopwatch';
import type { OpenLab } from '@kubelab/lab';
import { readStopwatches } from '@kubelab/lab/fault-log';
import { type MemberPlan, membersOf } from '@kubelab/lab/plan';
import { nameFlag } from '../core/text.ts';

const POLL_MS = 40;
/** The stopwatch starts a second after the lab, and later on a busy machine. */
const STARTUP_MS = 10_000;
/** A running stopwatch publishes its time twice a second. */
const SILENT_MS = 30_000;
/** The command ends if something blocks the recovery, and no stage has been reached for this long. */
const STILL_MS = 4000;
/** The minimum time between two lines about an image pull or the grace period. */
const PROGRESS_MS = 3000;

/**
 * Causes a fault in a member, and prints the stages that the lab's stopwatch reports, as the dashboard does.
 */
export async function watchFault(
  lab: OpenLab,
  member: MemberPlan,
  what: string,
  causeFault: () => Promise<void>,
): Promise<void> {
  const earlier = await earlierTimings(lab);
  await causeFault();
  process.stdout.write(`${member.name} ${what}\n`);
  // In a container lab, the stopwatch runs in this member.
  if (member.kind === 'images') return void process.stdout.write(`  ${NO_FAILOVER}\n`);

  const told = new Set<string>();
  const reportProgress = progressReporter();
  let stillMs = 0;
  for await (const timing of follow(
    lab,
    ({ id, member: name }) => name === member.name && !earlier.has(id),
  )) {
    const reached = timing.stages.filter(({ id, tookMs }) => tookMs !== undefined && !told.has(id));
    reportProgress(timing);
    for (const stage of reached) {
      told.add(stage.id);
      stillMs = timing.elapsedMs;
      process.stdout.write(`  ${stageLine(stage)}\n`);
    }
    if (timing.isOver || (timing.note !== undefined && timing.elapsedMs - stillMs > STILL_MS))
      return printEnd(timing);
  }
}

/** Returns the IDs of the faults that were timed before. Fails if the stopwatch does not run. */
async function earlierTimings(lab: OpenLab): Promise<Set<string>> {
  for (const endMs = performance.now() + STARTUP_MS; performance.now() < endMs; await delay(POLL_MS)) {
    const published = await readStopwatches<Timing>(lab.folder.images);
    if (published !== undefined) return new Set(published.timings.map(({ id }) => id));
  }
  throw notTimed(lab);
}

/** Yields each new state of the timing. */
async function* follow(lab: OpenLab, isWanted: (timing: Timing) => boolean): AsyncGenerator<Timing> {
  let last: Timing | undefined;
  for (let heardMs = performance.now(); performance.now() - heardMs < SILENT_MS; await delay(POLL_MS)) {
    const timings = (await readStopwatches<Timing>(lab.folder.images))?.timings;
    const timing = timings?.find((each) => (last === undefined ? isWanted(each) : each.id === last.id));
    if (timing === undefined || timing.elapsedMs === last?.elapsedMs) continue;

    [last, heardMs] = [timing, performance.now()];
    yield timing;
  }
  throw notTimed(lab);
}

function notTimed({ plan }: OpenLab): Error {
  const hosts = ['the supervisor', ...membersOf(plan, 'images').map(({ name }) => name)].join(' or ');
  return new Error(
    `the lab's stopwatch does not respond, because ${hosts} is down or outdated: run "kubelab start${nameFlag(plan)}"`,
  );
}

function printEnd({ stages, note }: Timing): void {
  const needed = stages.filter(({ isSkipped }) => isSkipped !== true);
  if (stages.length > 0 && needed.length === 0) process.stdout.write(`  ${NO_FAILOVER}\n`);
  for (const { title, detail } of needed.filter(({ tookMs }) => tookMs === undefined))
    process.stdout.write(`  ${title}: not yet${detail ? ` (${detail})` : ''}\n`);
  if (note !== undefined) process.stdout.write(`${note}\n`);
}

/** Progress goes to stderr, so that stdout keeps one line per stage. */
function progressReporter(): (timing: Timing) => void {
  const last = new Map<string, { detail: string; tookMs: number }>();
  const report = (title: string, detail: string | undefined, tookMs: number) => {
    const before = last.get(title);
    if (
      detail === undefined ||
      detail === before?.detail ||
      tookMs - (before?.tookMs ?? -Infinity) < PROGRESS_MS
    )
      return;

    last.set(title, { detail, tookMs });
    process.stderr.write(`  ${stageLine({ title, detail, tookMs })}\n`);
  };
  return ({ gracePeriod, imageWait, elapsedMs }) => {
    report('Longer grace period', gracePeriod, elapsedMs);
    report('Waiting for an image', imageWait, elapsedMs);
  };
}

function stageLine({ title, tookMs = 0, detail }: Omit<Stage, 'id'>): string {
  return `${title.padEnd(22)}${formatTook(tookMs).padStart(8)}${detail === undefined ? '' : `   ${detail}`}`;
}
