import { basename } from 'node:path';
import { attempt, errorMessage, harmless, UsageError } from '@kubelab/component-base';
import { shellQuote } from '@kubelab/component-base/shell-quote';
import type { OpenLab } from '@kubelab/lab';
import { describeLab, DRIVER_NAMES, SETTINGS } from '@kubelab/lab/plan';
import { runHere } from '@kubelab/lab/processes';
import { KUBELAB } from '@kubelab/lab/self';
import {
  back,
  begin,
  check,
  courseRows,
  currentView,
  firstMachine,
  foldersNamed,
  followingFolder,
  help,
  type Host,
  isUnderWay,
  KIT,
  type Lesson,
  lessonFolders,
  next,
  oneLine,
  readLesson,
  readPlace,
  readProgress,
  repeat,
  reportOf,
  REPORTS,
  requireCurrent,
  requireIdle,
  verifyLesson,
  WITHIN_LESSON,
  writePlace,
} from '@kubelab/learn';
import { dashboardUrl } from '../cluster/dashboard-url.ts';
import { defineCommand, toggle } from '../command.ts';
import { invalidValue } from '../core/flag-values.ts';
import { buttonsOf } from '../learn/buttons.ts';
import { baseName, currentLab, DEFAULT_LAB, labFor, makeCurrent } from '../learn/choose-lab.ts';
import { hasTerminal } from '../learn/consent.ts';
import { findLessonLab, hostOf, type LessonLabOptions, runningLab } from '../learn/lesson-lab.ts';
import { forTerminal, isWithinLesson, learnCommand, print, showCourse, showPage } from '../learn/show.ts';
import { FILES, labs } from '../suggestions.ts';
import { THIS_COMMAND } from '../this-command.ts';

interface Turn {
  readonly lab: OpenLab;
  readonly host: Host;
  readonly options: LessonLabOptions;
  readonly skips: boolean;
  readonly rest: readonly string[];
}

export const learn = defineCommand({
  usage:
    'learn [<lesson> | <folder> | check | hint | solution | next | back | repeat | again | shell] | --report | --verify <folder>...',
  summary:
    'Lists the lessons, or starts one in a separate lab. Continue with "check", "hint", "solution", "next" and "back" (docs/lessons.md).',
  flags: {
    name: {
      type: 'string',
      suggest: [labs],
      default: DEFAULT_LAB,
      description: 'the name of the lab that runs the lessons; those that need systemd run in NAME-systemd',
    },
    driver: {
      type: 'string',
      suggest: DRIVER_NAMES,
      description: 'the driver for a new lab; default: the first one that works on this machine',
    },
    timings: {
      type: 'string',
      suggest: SETTINGS.timings.values,
      description: 'the timings of a new lab, as for "up"; on a slow machine, use light or kubernetes',
    },
    skip: toggle('with next: continue even if the step is not done'),
    report: toggle('print the passed steps, hints used and time spent, for the course or the named lessons'),
    format: {
      type: 'string',
      suggest: Object.keys(REPORTS),
      default: 'table',
      description: 'with --report: table, json or junit',
    },
    verify: toggle('test that each check of the named lessons fails before its solution and passes after it'),
    wait: {
      type: 'duration',
      default: 120_000,
      description: 'with --verify: how long a check may take to pass',
    },
    yes: toggle('trust third-party lessons and install missing programs without asking (-y)'),
    tutor: {
      ...toggle('run as the process that serves the lesson to the dashboard and the terminal'),
      isHidden: true,
    },
  },
  words: [0, Infinity],
  suggest: [() => [...VERBS.keys(), ...lessonFolders().map((folder) => basename(folder))], FILES],
  async run({ flags, words, rest }) {
    if (flags.report && flags.verify) throw new UsageError('--report and --verify cannot be used together');
    if (flags.report) return report(words, flags.format);
    if (flags.verify) return verify(words, flags, flags.wait);
    if (flags.tutor) return runTutor(flags);
    const [word, surplus] = words;
    if (surplus !== undefined) throw new UsageError(`unexpected argument "${surplus}"`);
    if (word === undefined) return list(lessonFolders(), flags);
    const verb = VERBS.get(word);
    if (verb === undefined) return open(foldersNamed(word), flags);
    const options = isWithinLesson() ? flags : currentLab(flags);
    const known = await findLessonLab(options);
    const place = known && readPlace(known.folder);
    if (place === undefined)
      throw new UsageError('no lesson has been started', 'run "kubelab learn" to list the lessons');
    // Check for the user's consent again, because a script or an earlier kubelab version may have started the
    // lesson without asking.
    const lessons = hasTerminal() && (word === 'check' || word === 'next') ? ifValid(place.folder) : [];
    return verb({ ...(await resume(options, lessons)), options, skips: flags.skip, rest });
  },
});

const VERBS = new Map<string, (turn: Turn) => Promise<number> | number>([
  ['check', askCheck],
  ['hint', ({ lab }) => showHelp(lab, 'hint')],
  ['solution', ({ lab }) => showHelp(lab, 'solution')],
  ['next', nextPage],
  ['back', previousPage],
  ['repeat', ({ lab, host }) => repeat(lab, host).then(() => showCurrent(lab, false))],
  ['again', ({ lab, host }) => startLesson(lab, readLesson(readPlace(lab.folder)?.folder ?? ''), host)],
  ['shell', openShell],
]);

async function list(folders: readonly string[], options: LessonLabOptions): Promise<number> {
  const lab = await findLessonLab(isWithinLesson() ? options : currentLab(options));
  const place = lab && readPlace(lab.folder);
  const rows = courseRows(folders);
  const index = folders.indexOf(place?.folder ?? '');
  const isOver = place?.pageIndex === (rows[index]?.stepCount ?? 0) + 1;
  showCourse(rows, options.name, isOver ? undefined : rows[index]?.name);
  return 0;
}

async function resume(
  options: LessonLabOptions,
  lessons?: readonly Lesson[],
): Promise<Pick<Turn, 'lab' | 'host'>> {
  const lab = await runningLab(options, lessons);
  const host = hostOf(lab, options);
  host.startTutor();
  return { lab, host };
}

/**
 * Starts a lesson. If it is already in progress, this shows its current page and keeps the learner's work.
 */
async function open(folders: readonly string[], options: LessonLabOptions): Promise<number> {
  if (folders.length > 1) return list(folders, options);
  const lesson = readLesson(folders[0] ?? '');
  const { lab, host } = await resume(isWithinLesson() ? options : await labFor(lesson, options), [lesson]);
  if (!isWithinLesson()) makeCurrent(lab.plan.name);
  return isUnderWay(lab, lesson) ? showCurrent(lab, true) : startLesson(lab, lesson, host);
}

async function startLesson(lab: OpenLab, lesson: Lesson, host: Host): Promise<number> {
  await host.approve(lesson);
  host.tell(`Preparing "${lesson.title}" …\n`);
  await begin(lab, lesson, host);
  return showCurrent(lab, true);
}

async function showCurrent(lab: OpenLab, saysWhere: boolean): Promise<number> {
  const { name } = lab.plan;
  const { hasContainers } = describeLab(lab.plan);
  const view = currentView(requireCurrent(lab), hasContainers);
  const terminal = !hasContainers
    ? ([
        `export KUBECONFIG=${shellQuote(lab.folder.kubeconfig)}`,
        `for your own terminal; "${KUBELAB}" needs --name ${name}`,
      ] as const)
    : ([learnCommand(name, 'shell'), 'opens a terminal in the lab'] as const);
  const isShown = saysWhere && !isWithinLesson();
  showPage(view, name, isShown ? [terminal] : []);
  if (isShown)
    print(`\nOpen the lesson and the live cluster in the dashboard:\n  ${await dashboardUrl(lab)}`);
  return 0;
}

async function askCheck({ lab }: Turn): Promise<number> {
  const verdict = await check(lab);
  const onward = `"${learnCommand(lab.plan.name, 'next')}" continues.`;
  if (verdict !== undefined)
    print(verdict.isDone ? `Done: ${verdict.found}\n${onward}` : `Not yet: ${verdict.found}`);
  else if (requireCurrent(lab).page.verify === undefined) print(`This page has no check. ${onward}`);
  else
    throw new Error(
      `cannot run the check: the nodes of this lab are hollow, and a lesson's scripts never run on your machine. ${onward}`,
    );
  return verdict?.isDone === false ? 1 : 0;
}

function showHelp(lab: OpenLab, kind: 'hint' | 'solution'): number {
  print(forTerminal(help(lab, kind)) || `This page has no ${kind}.`);
  return 0;
}

async function nextPage({ lab, host, options, skips }: Turn): Promise<number> {
  const { lesson, page } = requireCurrent(lab);
  const following = page.kind === 'finish' && !isWithinLesson() ? followingFolder(lesson) : undefined;
  if (following !== undefined) {
    const other = await labFor(readLesson(following), { ...options, name: baseName(options.name) });
    if (other.name !== options.name) return open([following], other);
  }
  const obstacle = await next(lab, host, { skips });
  if (obstacle === undefined) return showCurrent(lab, false);
  if (obstacle === 'end')
    print('That was the last lesson.', `"${learnCommand(lab.plan.name, '--report')}" shows your progress.`);
  else print(`Not yet: ${obstacle.found}\n"${learnCommand(lab.plan.name, 'next --skip')}" skips this step.`);
  return obstacle === 'end' ? 0 : 1;
}

function previousPage({ lab }: Turn): Promise<number> {
  back(lab);
  return showCurrent(lab, false);
}

async function openShell({ lab, rest }: Turn): Promise<number> {
  const machine = firstMachine(lab);
  if (machine === undefined)
    throw new Error(
      `the nodes of this lab are hollow: use your own terminal, with KUBECONFIG=${lab.folder.kubeconfig}`,
    );
  const words =
    rest.length > 0 ? ['env', 'KUBELAB_LESSON=1', ...rest] : ['bash', '--rcfile', `${KIT}/bashrc.sh`];
  return runHere(await machine.kitCommand('enter.sh', words, { isHere: true }));
}

function report(words: readonly string[], format: string): number {
  const write = Object.hasOwn(REPORTS, format) ? REPORTS[format] : undefined;
  if (write === undefined) throw invalidValue('format', format, Object.keys(REPORTS).join(', '));
  const progress = readProgress();
  const folders = words.length === 0 ? lessonFolders() : words.flatMap(foldersNamed);
  print(write(folders.map((folder) => reportOf(readLesson(folder), progress))));
  return 0;
}

async function verify(words: readonly string[], options: LessonLabOptions, waitMs: number): Promise<number> {
  if (words.length === 0) throw new UsageError('an argument is missing', 'kubelab learn --verify <folder>');
  const folders = words.flatMap(foldersNamed);
  // If there is only one lesson, check it now, so that an error is reported before a lab is started.
  if (folders.length === 1) await labFor(readLesson(folders[0] ?? ''), options);
  const labs = new Map<string, string[]>();
  for (const folder of folders) {
    const [lesson] = ifValid(folder);
    const chosen =
      lesson && (await labFor(lesson, options).catch(harmless('verifying the lesson reports it')));
    const { name } = chosen ?? options;
    labs.set(name, [...(labs.get(name) ?? []), folder]);
  }
  const failed: string[] = [];
  for (const [name, own] of labs) failed.push(...(await verifyInLab(own, { ...options, name }, waitMs)));
  const failures = failed.map((folder) => `\n  FAILED ${oneLine(folder)}`).join('');
  print(`\n${folders.length - failed.length} of ${folders.length} lessons passed${failures}`);
  return failed.length === 0 ? 0 : 1;
}

/** Verifies the lessons in one lab, and returns the folders of those that failed. */
async function verifyInLab(
  folders: readonly string[],
  options: LessonLabOptions,
  waitMs: number,
): Promise<string[]> {
  const lab = await runningLab(options, folders.flatMap(ifValid));
  if (!describeLab(lab.plan).hasContainers)
    throw new Error(
      'cannot verify lessons: the nodes of this lab are hollow, and lesson scripts need real containers',
    );
  requireIdle(lab);
  writePlace(lab.folder, undefined);
  const host = { ...hostOf(lab, options), tell: (text: string) => void process.stdout.write(text) };
  const failed: string[] = [];
  for (const folder of folders) if (!(await verifyOne(lab, folder, host, waitMs))) failed.push(folder);
  return failed;
}

/**
 * Returns a list that contains the folder's lesson, or an empty list if the lesson is invalid. An invalid
 * lesson needs no user consent, because it fails before anything runs.
 */
function ifValid(folder: string): Lesson[] {
  return attempt(() => [readLesson(folder)]) ?? [];
}

async function verifyOne(lab: OpenLab, folder: string, host: Host, waitMs: number): Promise<boolean> {
  const startMs = performance.now();
  const say = (verdict: string, text: string) =>
    print(
      `    ${verdict.padEnd(7)}${((performance.now() - startMs) / 1000).toFixed(1).padStart(5)} s  ${text}`,
    );
  let isGood = true;
  print(oneLine(folder));
  try {
    for await (const each of verifyLesson(lab, readLesson(folder), host, waitMs)) {
      if ('verdict' in each) say(each.verdict, each.text);
      else if (each.kind === 'step') print(`  ${each.title}`);
      if ('verdict' in each && each.verdict === 'FAILED') isGood = false;
    }
    return isGood;
  } catch (error) {
    say('FAILED', errorMessage(error));
    return false;
  }
}

async function runTutor(options: LessonLabOptions): Promise<number> {
  const lab = await findLessonLab(options);
  process.env[WITHIN_LESSON] = '1';
  const { serveLab } = await import('@kubelab/learn/tutor');
  if (lab !== undefined) await serveLab(lab, THIS_COMMAND, buttonsOf(options));
  return 0;
}
