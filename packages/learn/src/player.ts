/**
 * Guides a learner through a lesson and records the progress. All state is in files, because the command line
 * and the tutor share it.
 */
import { realClock, UsageError } from '@kubelab/component-base';
import type { OpenLab } from '@kubelab/lab';
import type { TextNode } from '@kubelab/ui-common/lesson';
import { progressOf, type StepProgress, withStep } from './core/progress.ts';
import type { Page } from './core/scenario.ts';
import type { Help } from './core/step-text.ts';
import { followingFolder, type Lesson, readLesson } from './lesson.ts';
import { readPageText } from './page-text.ts';
import {
  changeProgress,
  isRunning,
  lastAttempt,
  type Place,
  readPlace,
  readProgress,
  writePlace,
} from './records.ts';
import { askCheck, enterPage, firstMachine, type Host, prepareLesson, type Verdict } from './stage.ts';

/** The wait is limited, because a background script may run forever. */
const WAITS = { backgroundMs: 30_000, afterFailureMs: 10_000 };

/**
 * A failing check adds the time spent to the progress at this interval, because the learner may never return.
 */
const TIME_RECORD_MS = 30_000;

/** A PID that no process can have. It is used to mark a preparation as interrupted. */
const NO_PROCESS = 2 ** 31 - 1;

export interface Current {
  readonly lesson: Lesson;
  readonly page: Page;
  readonly place: Place;
  readonly state: 'preparing' | 'ready' | 'interrupted';
}

export function currentOf({ folder }: OpenLab): Current | undefined {
  const place = readPlace(folder);
  if (place === undefined) return undefined;
  const lesson = readLesson(place.folder);
  // Clamp the index, because steps may have been removed from the lesson since it was started.
  const pageIndex = Math.min(place.pageIndex, lesson.pages.length - 1);
  const { preparingPid: pid } = place;
  const state = pid === undefined ? 'ready' : isRunning(pid) ? 'preparing' : 'interrupted';
  return { lesson, page: lesson.pages[pageIndex] as Page, place: { ...place, pageIndex }, state };
}

/** Reports whether this lesson is in progress, so that the learner can resume it. */
export function isUnderWay(lab: OpenLab, lesson: Lesson): boolean {
  const current = readPlace(lab.folder)?.folder === lesson.folder ? currentOf(lab) : undefined;
  return current?.state === 'ready' && current.page.kind !== 'finish';
}

/**
 * Returns the current lesson. Throws a usage error if no lesson was started, or if the lesson's preparation
 * is still running or was interrupted.
 */
export function requireCurrent(lab: OpenLab): Current {
  const current = currentOf(lab);
  if (current === undefined)
    throw new UsageError('no lesson has been started', 'run "kubelab learn" to list the lessons');
  requireIdle(lab);
  if (current.state === 'interrupted')
    throw new UsageError(
      'the preparation of this lesson was interrupted',
      'run "kubelab learn again" to restart it',
    );
  return current;
}

export function requireIdle({ folder }: OpenLab): void {
  const pid = readPlace(folder)?.preparingPid;
  if (pid !== undefined && isRunning(pid))
    throw new Error(`process ${pid} is preparing a lesson in this lab`);
}

export async function begin(lab: OpenLab, lesson: Lesson, host: Host): Promise<void> {
  await host.approve(lesson);
  requireIdle(lab);
  // Report an unreadable progress file now, rather than when the learner passes the first step.
  readProgress();
  const keptAs = lastAttempt(lab.folder);
  const place = {
    version: 1,
    folder: lesson.folder,
    round: String(realClock.now()),
    lacks: [],
    passed: [],
  } as const;
  const first = { ...place, pageIndex: 0, shownMs: 0, found: '', helps: [] };
  using _mark = markPreparing(lab, first);
  await showPage(lab, lesson, { ...first, lacks: await prepareLesson(lab, lesson, host, keptAs) }, host);
}

/**
 * Runs the step's check, unless it has already passed. Returns undefined if the page has no check, or the lab
 * cannot run it.
 */
export async function check(lab: OpenLab): Promise<Verdict | undefined> {
  const { lesson, page, place } = requireCurrent(lab);
  const machine = firstMachine(lab);
  if (page.verify === undefined || machine === undefined) return undefined;
  if (place.passed.includes(place.pageIndex)) return { isDone: true, found: place.found };
  const verdict = await askCheck(machine, lesson, page);
  const now = currentOf(lab);
  // Do not record the result if the learner left this step while the check was running. The result could be
  // wrong, because many checks pass while the cluster is being reset.
  if (now?.state !== 'ready' || now.place.round !== place.round || now.place.pageIndex !== place.pageIndex)
    return verdict;
  if (now.place.passed.includes(place.pageIndex)) return { isDone: true, found: now.place.found };
  const found = { ...now.place, found: verdict.found };
  if (verdict.isDone) writePlace(lab.folder, pass({ ...now, place: found }));
  else if (realClock.now() - found.shownMs > TIME_RECORD_MS)
    writePlace(lab.folder, addTime({ ...now, place: found }));
  else if (verdict.found !== now.place.found) writePlace(lab.folder, found);
  return verdict;
}

/**
 * Returns the page's hint or solution and records that it was used. The result is empty if the page has none.
 */
export function help(lab: OpenLab, kind: Help): readonly TextNode[] {
  const current = requireCurrent(lab);
  const { lesson, page, place } = current;
  const text = readPageText(lesson, page)[kind];
  if (text.length === 0) return text;
  record(current, kind === 'hint' ? { usedHint: true } : { usedSolution: true });
  writePlace(lab.folder, { ...place, helps: [...new Set([...place.helps, kind])] });
  return text;
}

/**
 * Moves to the next page, or from the last page to the next lesson. Returns the verdict if the step's check
 * fails, or 'end' if there is no next lesson.
 */
export async function next(
  lab: OpenLab,
  host: Host,
  { skips }: { readonly skips: boolean },
): Promise<Verdict | 'end' | undefined> {
  const verdict = skips ? undefined : await check(lab);
  if (verdict?.isDone === false) return verdict;
  const current = requireCurrent(lab);
  const { lesson, page } = current;
  if (page.kind === 'finish') {
    const following = followingFolder(lesson);
    return following === undefined ? 'end' : begin(lab, readLesson(following), host).then(() => undefined);
  }
  const place = page.verify === undefined ? pass(current) : addTime(current);
  const onward = { ...place, pageIndex: place.pageIndex + 1, found: '', helps: [] };
  // Scripts may not work twice, so they do not run again after the learner has gone back.
  if (onward.pageIndex <= (place.reachedIndex ?? 0)) writePlace(lab.folder, onward);
  else await showPage(lab, lesson, onward, host);
  return undefined;
}

/** Moves to the previous page, and leaves the cluster as it is. */
export function back(lab: OpenLab): void {
  const current = requireCurrent(lab);
  const { pageIndex, reachedIndex = 0 } = current.place;
  if (pageIndex === 0)
    throw new UsageError('this is the first page of the lesson', 'run "kubelab learn next"');
  const moved = { pageIndex: pageIndex - 1, reachedIndex: Math.max(reachedIndex, pageIndex) };
  writePlace(lab.folder, { ...addTime(current), ...moved, found: '', helps: [] });
}

/** Runs the scripts of the current page again, and makes its check count again. */
export async function repeat(lab: OpenLab, host: Host): Promise<void> {
  const current = requireCurrent(lab);
  const place = addTime(current);
  const passed = place.passed.filter((index) => index !== place.pageIndex);
  await showPage(lab, current.lesson, { ...place, passed }, host);
}

async function showPage(lab: OpenLab, lesson: Lesson, place: Place, host: Host): Promise<void> {
  const fresh = { ...place, found: '', helps: [] };
  using _mark = markPreparing(lab, fresh);
  const options = { ...WAITS, onOutput: (text: string) => host.tell(text) };
  for await (const failure of enterPage(lab, lesson, lesson.pages[place.pageIndex] as Page, options))
    host.tell(`\nThe lesson's script ${failure}\n`);
  writePlace(lab.folder, { ...fresh, preparingPid: undefined, shownMs: realClock.now() });
}

/**
 * Records that this process is preparing the lesson page, by saving its PID. Disposing the result clears the
 * PID. This is needed because the tutor process keeps running after a failed preparation, which would
 * otherwise appear to be still in progress.
 */
function markPreparing({ folder }: OpenLab, place: Place): Disposable {
  writePlace(folder, { ...place, preparingPid: process.pid });
  return {
    [Symbol.dispose]() {
      const left = readPlace(folder);
      if (left?.preparingPid === process.pid) writePlace(folder, { ...left, preparingPid: NO_PROCESS });
    },
  };
}

function pass(current: Current): Place {
  const place = addTime(current, { passedAt: new Date().toISOString() });
  return { ...place, passed: [...new Set([...place.passed, place.pageIndex])] };
}

function addTime(current: Current, change?: StepProgress): Place {
  const { lesson, page, place } = current;
  const nowMs = realClock.now();
  const { seconds = 0 } = progressOf(readProgress(), lesson.id, page);
  record(current, { ...change, seconds: seconds + Math.max(0, Math.round((nowMs - place.shownMs) / 1000)) });
  return { ...place, shownMs: nowMs };
}

function record({ lesson, page }: Current, change: StepProgress): void {
  if (page.kind === 'step') changeProgress((progress) => withStep(progress, lesson.id, page, change));
}
