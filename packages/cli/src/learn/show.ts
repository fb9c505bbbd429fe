/** Formats and prints the output of `kubelab learn`. */
import { table } from '@kubelab/inspect/plain-text';
import { oneLine, terminalText, WITHIN_LESSON } from '@kubelab/learn';
import type { CourseRow, CurrentLesson, TextNode } from '@kubelab/ui-common/lesson';
import { commandLines } from '../core/text.ts';
import { kubelabHere } from '../terminal.ts';
import { baseName, DEFAULT_LAB } from './choose-lab.ts';

const COLUMNS_MAX = 100;

export function isWithinLesson(): boolean {
  return process.env[WITHIN_LESSON] !== undefined;
}

/**
 * Returns the command line that the user must type to run a `learn` subcommand. It differs inside and outside
 * the lab.
 */
export function learnCommand(lab: string, word: string): string {
  if (isWithinLesson()) return `kubelab learn ${word}`;
  const name = baseName(lab);
  return `${kubelabHere()} learn ${word}${name === DEFAULT_LAB ? '' : ` --name ${name}`}`;
}

export function print(...paragraphs: readonly string[]): void {
  process.stdout.write(`${paragraphs.filter((text) => text !== '').join('\n\n')}\n`);
}

export function forTerminal(nodes: readonly TextNode[]): string {
  return terminalText(nodes, Math.min(process.stdout.columns || 80, COLUMNS_MAX));
}

export function showCourse(rows: readonly CourseRow[], lab: string, present: string | undefined): void {
  const passed = ({ passedCount, stepCount }: CourseRow) =>
    passedCount === stepCount && stepCount > 0 ? 'done' : `${passedCount}/${stepCount}`;
  const open = rows.find(({ name }) => name === present) ?? rows.find((row) => passed(row) !== 'done');
  print(
    table([
      ['LESSON', 'STEPS', 'TITLE'],
      ...rows.map((row) => [
        oneLine(row.name),
        passed(row),
        row.title + (row.needsSystemd ? ' (needs Docker)' : ''),
      ]),
    ]).trimEnd(),
    open === undefined
      ? ''
      : `"${learnCommand(lab, oneLine(open.name))}" ${open.name === present ? 'resumes the current lesson' : 'starts the next lesson'}.`,
  );
}

export function showPage(
  lesson: CurrentLesson,
  lab: string,
  more: readonly (readonly [string, string])[] = [],
): void {
  const { pages, pageIndex, following } = lesson;
  const isLast = pageIndex === pages.length - 1;
  const place =
    pageIndex === 0 || isLast ? '' : `, step ${pageIndex} of ${pages.length - 2}: ${pages[pageIndex]?.title}`;
  const title = `${lesson.title}${isLast ? ': summary' : place}`;
  const rows = (isOffered: boolean, word: string, what: string) =>
    isOffered ? [[learnCommand(lab, word), what] as const] : [];
  print(
    `\n${title}\n${'='.repeat(Math.min(title.length, 80))}`,
    forTerminal(lesson.text),
    commandLines([
      ...more,
      ...rows(lesson.check !== undefined, 'check', 'checks whether the step is done'),
      ...rows(lesson.hint !== undefined, 'hint', 'shows a hint'),
      ...rows(lesson.solution !== undefined, 'solution', 'shows the solution'),
      ...rows(pageIndex > 1, 'back', 'returns to the previous step'),
      ...rows(
        !isLast || following !== undefined,
        'next',
        isLast ? `starts "${following}"` : 'continues to the next page',
      ),
    ]).join('\n'),
  );
}
