/**
 * Prepares a lab for a lesson and for each of its pages, and runs the pages' checks. Both the lesson player
 * and `--verify` use this code.
 */
import { cpSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { must } from '@kubelab/component-base';
import { pathExists } from '@kubelab/component-base/path-exists';
import { removeTreeSync } from '@kubelab/component-base/remove-tree';
import type { OpenLab } from '@kubelab/lab';
import { describeLab, LESSON_NODES } from '@kubelab/lab/plan';
import { EARLIER_FILES } from '@kubelab/ui-common/lesson';
import type { Page } from './core/scenario.ts';
import { requirementsOf, unmetRequirements } from './lacks.ts';
import { isBuiltIn, type Lesson, readAssets, readLessonFile } from './lesson.ts';
import { lastLine, Machine, type Outcome } from './machine.ts';
import { playerFolder } from './records.ts';

const VERIFY_SECONDS = 60;
const CONFIRM_MS = 2000;
const FOREGROUND_SECONDS = 300;
/** The exit code of the `timeout` command when the time limit is reached. */
export const TIMED_OUT = 124;

/** The services that the command line provides to a lesson. */
export interface Host {
  /** Asks the user before a third-party lesson starts. Throws an error if it may not run. */
  approve(lesson: Lesson): Promise<void>;
  /** Resets the lab to its initial state. */
  reset(): Promise<void>;
  /** The host programs to make available on a netns node, by name. */
  programs(): Promise<Readonly<Record<string, string>>>;
  /** Installs crictl and Helm on the nodes if `programs` lists them. */
  install(programs: readonly string[]): Promise<void>;
  /** Starts the tutor, which lets the learner run `kubelab` and `ssh` from inside the lab. */
  startTutor(): void;
  /** Shows progress and the output of scripts. */
  tell(text: string): void;
}

export interface Waits {
  /** How long to wait for the background script after the foreground script has exited. */
  readonly backgroundMs: number;
  /** How long to wait for the foreground script after the background script has failed. */
  readonly afterFailureMs: number;
}

export interface Verdict {
  readonly isDone: boolean;
  readonly found: string;
}

/** Returns the node that runs the terminal and the scripts, or undefined in a hollow lab. */
export function firstMachine(lab: OpenLab): Machine | undefined {
  return describeLab(lab.plan).hasContainers ? new Machine(lab, LESSON_NODES[0]) : undefined;
}

/**
 * Resets the cluster and the nodes, and copies the lesson's files. Returns the requirements that the lab does
 * not meet. With `keptAs`, the learner's files are kept in a folder of that name.
 */
export async function prepareLesson(
  lab: OpenLab,
  lesson: Lesson,
  host: Host,
  keptAs?: string,
): Promise<string[]> {
  const first = firstMachine(lab);
  const programs = await host.programs();
  // The previous lesson's processes are killed before the reset, because they may still write to the cluster.
  await first?.renew(programs, keptAs);
  if (first !== undefined && keptAs !== undefined)
    host.tell(`Your earlier files are now in ${EARLIER_FILES}/${keptAs} in the lab.\n`);
  host.startTutor();
  const needs = requirementsOf(lesson);
  if (first !== undefined) await host.install(needs.programs);
  const lacks = await unmetRequirements(lesson, needs, lab, first);
  if (lacks.length > 0)
    host.tell(
      `This lesson needs features that the lab does not provide:\n${lacks.map((lack) => `  - ${lack}\n`).join('')}`,
    );
  await host.reset();
  const { files } = readAssets(lesson);
  if (first === undefined) {
    const folder = join(playerFolder(lab.folder), 'files');
    if (keptAs !== undefined && pathExists(folder)) {
      cpSync(folder, `${folder}-${keptAs}`, { recursive: true });
      host.tell(`Your earlier files are now in ${folder}-${keptAs}.\n`);
    }
    removeTreeSync(folder);
    for (const { path, bytes } of files) {
      mkdirSync(dirname(join(folder, path)), { recursive: true });
      writeFileSync(join(folder, path), bytes);
    }
    return files.length === 0 ? lacks : [...lacks, `a node for its files: you can find them in ${folder}`];
  }
  const second = new Machine(lab, LESSON_NODES[1]);
  await Promise.all([
    first.place(files.filter(({ nodeIndex }) => nodeIndex === 0)),
    second.renew(programs, keptAs).then(() => second.place(files.filter(({ nodeIndex }) => nodeIndex === 1))),
    lesson.cluster === undefined ? undefined : first.shapeCluster(lesson.cluster),
  ]);
  return lacks;
}

/** Runs the scripts of a lesson page. If a script fails, yields an error message immediately. */
export function enterPage(
  lab: OpenLab,
  lesson: Lesson,
  page: Page,
  { onOutput, ...waits }: Waits & { readonly onOutput?: (text: string) => void },
): AsyncGenerator<string> {
  const machine = firstMachine(lab);
  const run = async (kind: 'background' | 'foreground') => {
    const name = page[kind];
    if (name === undefined || machine === undefined) return [];
    const shown = kind === 'foreground' ? onOutput : undefined;
    const outcome = await machine.runScript(kind, readLessonFile(lesson, name), FOREGROUND_SECONDS, shown);
    return outcome.code === 0 ? [] : [`${name} ${failureOf(outcome)}`];
  };
  return failuresOf(
    run('background'),
    run('foreground'),
    `${page.foreground} is still running; continuing without it`,
    machine !== undefined && page.background !== undefined && endsByItself(lesson, page.background)
      ? { ...waits, backgroundMs: FOREGROUND_SECONDS * 1000 }
      : waits,
  );
}

/**
 * Reports whether a background script is known to exit eventually, so that the caller can safely keep waiting
 * for it on a slow machine. This is true for the scripts of built-in lessons, and for a script that ends with
 * `kubectl wait` or `kubectl rollout status`. Other scripts may run forever on purpose.
 */
export function endsByItself(lesson: Lesson, script: string): boolean {
  const commands = readLessonFile(lesson, script)
    .replaceAll('\\\n', ' ')
    .split('\n')
    .filter((line) => !/^\s*(#|$|echo\b|touch\b)/.test(line));
  return (
    isBuiltIn(lesson) ||
    /^\s*(kubectl|k) (.* )?(wait|rollout status) [^&]*$/.test(commands.at(-1)?.slice(0, 500) ?? '')
  );
}

/**
 * Yields the failures of the background and foreground scripts in the order that they exit. If waiting for a
 * script times out, the script is left running.
 */
export async function* failuresOf(
  background: Promise<string[]>,
  foreground: Promise<string[]>,
  givenUp: string,
  { backgroundMs, afterFailureMs }: Waits,
): AsyncGenerator<string> {
  const after = (ms: number, failures: string[]) => delay(ms, failures, { ref: false });
  const isBackgroundFirst = await Promise.race([background.then(() => true), foreground.then(() => false)]);
  const failures = await (isBackgroundFirst ? background : foreground);
  yield* failures;
  if (!isBackgroundFirst) yield* await Promise.race([background, after(backgroundMs, [])]);
  else if (failures.length === 0) yield* await foreground;
  // The background script failed. Foreground scripts often wait for a file that the background script creates
  // when it finishes, so use a timeout to avoid waiting forever.
  else yield* await Promise.race([foreground, after(afterFailureMs, [givenUp])]);
}

/**
 * Runs a step's check. It has to pass twice, so that a state that lasts only a moment does not count. That
 * does not apply to a step without a solution script, because checks that were written for Killercoda may
 * clean up when they pass.
 */
export async function askCheck(machine: Machine, lesson: Lesson, page: Page): Promise<Verdict> {
  const script = readLessonFile(lesson, must(page.verify, 'the step has a check')).replace(
    '. /opt/lesson/check.sh',
    // The lab's copy of these functions is outdated if an earlier release of kubelab started the lesson.
    (line) => (isBuiltIn(lesson) ? readLessonFile(lesson, '../shared/check.sh') : line),
  );
  const verdict = await runCheck(machine, script);
  if (!verdict.isDone || page.solution === undefined) return verdict;
  await delay(CONFIRM_MS);
  return runCheck(machine, script);
}

async function runCheck(machine: Machine, script: string): Promise<Verdict> {
  const { code, stdout, stderr } = await machine.runScript('verify', script, VERIFY_SECONDS);
  if (code === TIMED_OUT) return { isDone: false, found: `The check took longer than ${VERIFY_SECONDS} s.` };
  const silent = code === 0 ? 'The check passed.' : 'The check failed without a message.';
  return { isDone: code === 0, found: lastLine(stdout) || lastLine(stderr) || silent };
}

export function failureOf({ code, stdout, stderr }: Outcome): string {
  const said = lastLine(stderr) || lastLine(stdout);
  return `${code === TIMED_OUT ? 'timed out' : `exited with code ${code}`}${said === '' ? '' : `: ${said}`}`;
}
