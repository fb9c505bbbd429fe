/** What the dashboard and the command line show about the course and the current lesson. */
import type { OpenLab } from '@kubelab/lab';
import { describeLab } from '@kubelab/lab/plan';
import type { CourseRow, CurrentLesson, LessonView } from '@kubelab/ui-common/lesson';
import { type LessonReport, type Progress, stepReport } from './core/progress.ts';
import { stepsOf } from './core/scenario.ts';
import type { Help } from './core/step-text.ts';
import { needsSystemd } from './lacks.ts';
import { followingFolder, type Lesson, lessonFolders, readLesson } from './lesson.ts';
import { readPageText } from './page-text.ts';
import { type Current, currentOf } from './player.ts';
import { readProgress } from './records.ts';
import { needsConsent, noticeFor } from './trust.ts';

export function reportOf(lesson: Lesson, progress: Progress): LessonReport {
  return {
    name: lesson.id,
    title: lesson.title,
    steps: stepsOf(lesson).map((step) => stepReport(progress, lesson.id, step)),
  };
}

/** Finding out takes reading all of a lesson, and the tutor lists the course after every change. */
const systemdByFolder = new Map<string, boolean>();

export function courseRows(folders: readonly string[]): CourseRow[] {
  const progress = readProgress();
  return folders.map(readLesson).map((lesson) => {
    const { name, title, steps } = reportOf(lesson, progress);
    const passedCount = steps.filter(({ isPassed }) => isPassed).length;
    const { folder, description } = lesson;
    const needs = systemdByFolder.get(folder) ?? needsSystemd(lesson);
    systemdByFolder.set(folder, needs);
    return { name, title, description, stepCount: steps.length, passedCount, needsSystemd: needs };
  });
}

export function lessonView(lab: OpenLab): LessonView {
  const current = currentOf(lab);
  const { hasContainers, hasSystemd } = describeLab(lab.plan);
  return {
    course: courseRows(lessonFolders()),
    hasSystemd,
    ownKubeconfig: hasContainers ? undefined : lab.folder.kubeconfig,
    current: current && { ...currentView(current, hasContainers), consent: consentFor(current, lab) },
  };
}

/**
 * On a lesson's last page, returns the consent prompt for the next lesson, if the user has not agreed to run
 * it yet.
 */
function consentFor({ lesson, page }: Current, { plan }: OpenLab): CurrentLesson['consent'] {
  const folder = page.kind === 'finish' ? followingFolder(lesson) : undefined;
  const following = folder === undefined ? undefined : readLesson(folder);
  if (following === undefined || !needsConsent(following, plan.driver)) return undefined;
  return { folder: following.folder, notice: noticeFor([following], plan.driver) };
}

export function currentView({ lesson, page, place, state }: Current, hasContainers: boolean): CurrentLesson {
  const texts = readPageText(lesson, page);
  const helpOf = (help: Help) =>
    texts[help].length === 0 ? undefined : place.helps.includes(help) ? texts[help] : [];
  const following = followingFolder(lesson);
  return {
    title: lesson.title,
    round: place.round,
    state,
    lacks: place.lacks,
    pages: lesson.pages.map(({ title }, index) => ({ title, isPassed: place.passed.includes(index) })),
    pageIndex: place.pageIndex,
    text: texts.text,
    check:
      page.verify === undefined || !hasContainers
        ? undefined
        : { isDone: place.passed.includes(place.pageIndex), found: place.found },
    hint: helpOf('hint'),
    solution: helpOf('solution'),
    following: following && readLesson(following).title,
  };
}
