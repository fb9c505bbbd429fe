/** The data model for a learner's progress, and the formats of progress reports. This module is pure. */
import type { Page } from './scenario.ts';
import { table } from '@kubelab/inspect/plain-text';

export const PROGRESS_VERSION = 1;

export interface StepProgress {
  /** When the step was first passed. `seconds` is the time spent on the step until then, or so far. */
  readonly passedAt?: string;
  readonly seconds?: number;
  /** Whether the learner asked for the hint or the solution before passing. */
  readonly usedHint?: boolean;
  readonly usedSolution?: boolean;
}

export interface Progress {
  readonly version: typeof PROGRESS_VERSION;
  /** The progress by lesson and step. Built-in lessons are keyed by name, and other lessons by folder. */
  readonly lessons: Readonly<Record<string, Readonly<Record<string, StepProgress>>>>;
}

export const NO_PROGRESS: Progress = { version: PROGRESS_VERSION, lessons: {} };

/**
 * Returns the key under which a step's progress is stored: the step's file name, or its title if it has no
 * file. The step's number is not used, because it changes when an earlier step is inserted.
 */
export function stepKey({ text, title }: Page): string {
  return text ?? title;
}

export function progressOf({ lessons }: Progress, lesson: string, step: Page): StepProgress {
  return lessons[lesson]?.[stepKey(step)] ?? {};
}

/**
 * Returns the progress with `change` applied to the step. LEARN-3: once a step is passed, its record never
 * changes, even if the learner repeats the lesson.
 */
export function withStep(progress: Progress, lesson: string, step: Page, change: StepProgress): Progress {
  const before = progressOf(progress, lesson, step);
  if (before.passedAt !== undefined) return progress;
  const steps = { ...progress.lessons[lesson], [stepKey(step)]: { ...before, ...change } };
  return { ...progress, lessons: { ...progress.lessons, [lesson]: steps } };
}

export interface LessonReport {
  readonly name: string;
  readonly title: string;
  readonly steps: readonly StepReport[];
}

export interface StepReport {
  readonly title: string;
  readonly isPassed: boolean;
  readonly passedAt: string | null;
  readonly seconds: number | null;
  readonly usedHint: boolean;
  readonly usedSolution: boolean;
}

export function stepReport(progress: Progress, lesson: string, step: Page): StepReport {
  const {
    passedAt = null,
    seconds = null,
    usedHint = false,
    usedSolution = false,
  } = progressOf(progress, lesson, step);
  return { title: step.title, isPassed: passedAt !== null, passedAt, seconds, usedHint, usedSolution };
}

export const REPORTS: Readonly<Record<string, (lessons: readonly LessonReport[]) => string>> = {
  table(lessons) {
    const row = (name: string, steps: readonly StepReport[]) => [
      name,
      `${count(steps, 'isPassed')}/${steps.length}`,
      String(count(steps, 'usedHint')),
      String(count(steps, 'usedSolution')),
      `${Math.floor(secondsOf(steps) / 60)}m${String(secondsOf(steps) % 60).padStart(2, '0')}s`,
    ];
    const all = lessons.flatMap(({ steps }) => steps);
    return table([
      ['LESSON', 'PASSED', 'HINTS', 'SOLUTIONS', 'TIME'],
      ...lessons.map(({ name, steps }) => row(name, steps)),
      row('total', all),
    ]).trimEnd();
  },
  json: (lessons) => JSON.stringify({ version: 1, lessons }, undefined, 2),
  junit(lessons) {
    const sums = (steps: readonly StepReport[]) =>
      `tests="${steps.length}" failures="${steps.length - count(steps, 'isPassed')}" time="${secondsOf(steps)}"`;
    const suites = lessons.flatMap(({ name, steps }) => [
      `  <testsuite name="${xml(name)}" ${sums(steps)}>`,
      ...steps.flatMap((step) => [
        `    <testcase classname="${xml(name)}" name="${xml(step.title)}" time="${step.seconds ?? 0}">`,
        '      <properties>',
        `        <property name="hint" value="${step.usedHint}"/>`,
        `        <property name="solution" value="${step.usedSolution}"/>`,
        '      </properties>',
        ...(step.isPassed ? [] : ['      <failure message="The step was not passed."/>']),
        '    </testcase>',
      ]),
      '  </testsuite>',
    ]);
    const all = sums(lessons.flatMap(({ steps }) => steps));
    return [
      '<?xml version="1.0" encoding="UTF-8"?>',
      `<testsuites name="kubelab learn" ${all}>`,
      ...suites,
      '</testsuites>',
    ].join('\n');
  },
};

function count(steps: readonly StepReport[], field: 'isPassed' | 'usedHint' | 'usedSolution'): number {
  return steps.filter((step) => step[field]).length;
}

function secondsOf(steps: readonly StepReport[]): number {
  return steps.reduce((sum, { seconds }) => sum + (seconds ?? 0), 0);
}

function xml(text: string): string {
  return text
    .replaceAll(/[\p{Cc}\p{Cs}\ufffe\uffff]/gu, ' ')
    .replaceAll(/[&<>"]/g, (each) => `&#${each.charCodeAt(0)};`);
}
