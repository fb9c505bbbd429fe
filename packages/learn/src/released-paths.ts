/**
 * An earlier release exported each source file as `@kubelab/learn/<path>`. Those paths now lead here, to the
 * names that they had. kubelab itself does not import them.
 */
import type { OpenLab } from '@kubelab/lab';
import { requirementsOf, unmetRequirements } from './lacks.ts';
import { isVisibleIn, type Lesson } from './lesson.ts';
import { type Machine, start as startProgram } from './machine.ts';
import { currentView as viewWithContainers } from './view.ts';

export { allowedCommand, isInterruptible } from './core/allowed.ts';
export { elementsOf, mapElements, parseMarkdown } from './core/markdown.ts';
export { needsOf } from './core/needs.ts';
export {
  NO_PROGRESS,
  PROGRESS_VERSION,
  progressOf,
  REPORTS,
  stepKey,
  stepReport,
  withStep,
} from './core/progress.ts';
export { parseScenario, parseStructure, stepsOf } from './core/scenario.ts';
export { commandsIn, helpIn, isHelp } from './core/step-text.ts';
export { table, terminalText } from './core/terminal-text.ts';
export { hostAnswers, registryAnswers } from './lacks.ts';
export {
  foldersNamed,
  followingFolder,
  isFile,
  lessonFolders,
  readAssets,
  readLesson,
  readLessonFile,
  readTextFile,
  ROOT,
} from './lesson.ts';
export { ended, KIT, kubeconfigWithin, lastLine, Machine, printable } from './machine.ts';
export { PACKED_SOURCES, readPageText } from './page-text.ts';
export { begin, check, currentOf, help, next, requireCurrent, requireIdle } from './player.ts';
export {
  changeProgress,
  isRunning,
  playerFolder,
  progressFile,
  readPlace,
  readProgress,
  writePlace,
} from './records.ts';
export {
  askCheck,
  enterPage,
  failureOf,
  failuresOf,
  firstMachine,
  prepareLesson as setStage,
  TIMED_OUT,
} from './stage.ts';
export { Calls } from './tutor/calls.ts';
export { ensureTutor, renewPidFile as staysTutor, WITHIN_LESSON } from './tutor/presence.ts';
export { serveLab } from './tutor/released.ts';
export { ViewFeed } from './tutor/view-feed.ts';
export { verifyLesson } from './verify-lesson.ts';
export { courseRows, lessonView, reportOf } from './view.ts';

export const isWithin = (folder: string, path: string) => isVisibleIn(path, folder);

export const currentView: typeof viewWithContainers = (current, lacksContainers) =>
  viewWithContainers(current, !lacksContainers);

export async function lacksOf(lesson: Lesson, lab: OpenLab, machine: Machine | undefined) {
  return await unmetRequirements(lesson, requirementsOf(lesson), lab, machine);
}

export function start(words: readonly string[], env: NodeJS.ProcessEnv = {}) {
  const variables = Object.entries(env).flatMap(([name, value]) =>
    value === undefined ? [] : `${name}=${value}`,
  );
  return startProgram(variables.length === 0 ? words : ['env', ...variables, ...words]);
}
