/**
 * Verifies a lesson's checks. Each check must fail initially, still fail after each wrong solution, and pass
 * after each correct one.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { must } from '@kubelab/component-base';
import type { OpenLab } from '@kubelab/lab';
import type { Page } from './core/scenario.ts';
import { commandsIn } from './core/step-text.ts';
import { type Lesson, readLessonFile } from './lesson.ts';
import type { Machine } from './machine.ts';
import { readPageText } from './page-text.ts';
import { forgetEnded, lastAttempt } from './records.ts';
import { askCheck, enterPage, failureOf, firstMachine, type Host, prepareLesson } from './stage.ts';

const WAITS = { backgroundMs: 120_000, afterFailureMs: 30_000 };
const SCRIPT_SECONDS = 180;
/**
 * The time limit for a code block. Some commands, such as `kubectl get -w`, run until they are interrupted.
 */
const BLOCK_SECONDS = 60;
/**
 * The interval doubles after each failed check, because a check runs kubectl several times and so takes CPU
 * from the lab.
 */
const POLL_MS = { min: 500, max: 2000 };

export interface Finding {
  /** The verdict `note` is only informational. */
  readonly verdict: 'ok' | 'FAILED' | 'note';
  readonly text: string;
}

/**
 * Runs the lesson as a learner would, without recording progress. It stops at a step that fails, because
 * later steps depend on it.
 */
export async function* verifyLesson(
  lab: OpenLab,
  lesson: Lesson,
  host: Host,
  waitMs: number,
): AsyncGenerator<Page | Finding> {
  const machine = must(firstMachine(lab), 'the lab has containers');
  await host.approve(lesson);
  await prepareLesson(lab, lesson, host, lastAttempt(lab.folder));
  forgetEnded(lab.folder);
  for (const page of lesson.pages) {
    yield page;
    for (const url of readPageText(lesson, page).broken)
      yield { verdict: 'FAILED', text: `the link to ${url} is broken` };
    // Report a failure of the page's scripts as a note, not as an error. Third-party scripts often end with a
    // command that may fail harmlessly.
    for await (const text of enterPage(lab, lesson, page, WAITS)) yield { verdict: 'note', text };
    if (!(yield* verifyPage(machine, lesson, page, waitMs))) return;
  }
}

async function* verifyPage(
  machine: Machine,
  lesson: Lesson,
  page: Page,
  waitMs: number,
): AsyncGenerator<Finding, boolean> {
  const { verify, wrong, solution, right } = page;
  const run = (script: string) => machine.runScript('solution', script, SCRIPT_SECONDS);
  const attempts = (name: string | undefined) =>
    name === undefined || verify === undefined ? [] : attemptsIn(readLessonFile(lesson, name));
  /**
   * Repeats the check until it passes, or fails with the advice. Without `advice`, it is expected to pass.
   */
  const expect = async (when: string, advice?: string): Promise<Finding> => {
    const untilMs = performance.now() + waitMs;
    for (let pollMs = POLL_MS.min; ; pollMs = Math.min(2 * pollMs, POLL_MS.max)) {
      const { isDone, found } = await askCheck(machine, lesson, page);
      if (isDone) return { verdict: advice === undefined ? 'ok' : 'FAILED', text: `green ${when}: ${found}` };
      if (advice !== undefined && found.includes(advice))
        return { verdict: 'ok', text: `red ${when}: ${found}` };
      const state = advice === undefined ? 'still red' : `no advice "${advice}"`;
      if (performance.now() > untilMs) return { verdict: 'FAILED', text: `${state} ${when}: ${found}` };
      await delay(pollMs);
    }
  };
  if (verify !== undefined) yield await expect('before', '');
  for (const [index, { script, advice, followUp }] of attempts(wrong).entries()) {
    await run(script);
    yield await expect(`after ${index === 0 ? 'the wrong solution' : `wrong solution ${index + 1}`}`, advice);
    if (followUp.trim() !== '') await run(followUp);
  }
  const blocks = page.kind === 'step' ? commandsIn(readPageText(lesson, page).whole) : [];
  const scripts = solution === undefined ? blocks : [readLessonFile(lesson, solution)];
  for (const script of scripts) {
    const outcome = await (solution === undefined
      ? machine.runScript('block', script, BLOCK_SECONDS)
      : run(script));
    if (outcome.code !== 0)
      yield { verdict: 'note', text: `${solution ?? `"${script.split('\n')[0]}"`} ${failureOf(outcome)}` };
  }
  if (verify === undefined) {
    if (page.kind === 'step') yield { verdict: 'note', text: 'the step has no check' };
    return true;
  }
  if (scripts.length === 0) {
    yield { verdict: 'FAILED', text: 'the step has no solution: neither a script, nor code in its text' };
    return false;
  }
  const solved = await expect('after the solution');
  yield solved;
  if (solved.verdict !== 'ok') return false;
  for (const [index, { script }] of attempts(right).entries()) {
    await run(script);
    yield await expect(`after alternative solution ${index + 1}`);
  }
  return true;
}

/** Splits a script into attempts at `# ---` lines, and each attempt at its `# Advice: TEXT` line. */
function attemptsIn(text: string) {
  return text.split(/^# ---$/m).map((attempt) => {
    const [script = '', advice = '', followUp = ''] = attempt.split(/^# Advice: (.+)$/m);
    return { script, advice, followUp };
  });
}
