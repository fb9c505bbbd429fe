/**
 * Reads, runs and verifies lessons. `tutor/serve.ts` is a separate entry point, because only the background
 * process needs it.
 */
export { REPORTS } from './core/progress.ts';
export { type Driver, oneLine } from './core/risks.ts';
export { terminalText } from './core/terminal-text.ts';
export { needsSystemd, requirementsOf } from './lacks.ts';
export {
  foldersNamed,
  followingFolder,
  isBuiltIn,
  type Lesson,
  lessonFolders,
  readLesson,
} from './lesson.ts';
export { KIT } from './machine.ts';
export { back, begin, check, help, isUnderWay, next, repeat, requireCurrent, requireIdle } from './player.ts';
export { addTrusted, readPlace, readProgress, writePlace } from './records.ts';
export { firstMachine, type Host } from './stage.ts';
export { needsConsent, noticeFor } from './trust.ts';
export { ensureTutor, WITHIN_LESSON } from './tutor/presence.ts';
export { verifyLesson } from './verify-lesson.ts';
export { courseRows, currentView, reportOf } from './view.ts';
