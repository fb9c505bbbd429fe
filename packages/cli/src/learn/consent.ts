/** Asks the user before a third-party lesson runs. */
import { addTrusted, type Driver, type Lesson, needsConsent, noticeFor, oneLine } from '@kubelab/learn';
import { ask } from '../terminal.ts';
import { isWithinLesson } from './show.ts';

/** The folders that this process has warned about. A warning is not consent, so it is not stored. */
const warned = new Set<string>();

/** Asks for consent once for all lessons that need it. Throws an error if the user declines. */
export async function requireConsent(
  lessons: readonly Lesson[],
  driver: Driver,
  yes: boolean,
): Promise<void> {
  const unknown = lessons.filter((lesson) => !warned.has(lesson.folder) && needsConsent(lesson, driver));
  if (unknown.length === 0) return;
  // Fail if this command runs inside a lesson. Elsewhere, a run without a terminal counts as unattended and
  // continues with a warning. Here the caller may be another lesson's script, which must not bypass the
  // user's consent.
  if (isWithinLesson())
    throw new Error(
      `${oneLine(unknown[0]?.folder ?? '')} needs your confirmation: start it from the dashboard or from a terminal outside the lab`,
    );
  if (!yes) {
    const notice = noticeFor(unknown, driver);
    if (!hasTerminal()) {
      process.stderr.write(
        `Warning: ${notice}\nContinuing without confirmation, because there is no terminal. Use --yes to hide this warning.\n`,
      );
      for (const { folder } of unknown) warned.add(folder);
      return;
    }
    if (!(await agrees(notice))) throw new Error('canceled; the lesson was not started');
  }
  for (const { folder } of unknown) addTrusted(folder, driver);
}

export function hasTerminal(): boolean {
  return process.stdin.isTTY && (process.stderr.isTTY || process.stdout.isTTY);
}

async function agrees(notice: string): Promise<boolean> {
  const output = process.stderr.isTTY ? process.stderr : process.stdout;
  output.write(`${notice}\n\n`);
  try {
    return /^y(es)?$/i.test(await ask('Do you trust the author and want to continue? [y/N] ', output));
  } catch {
    // The user has pressed Ctrl+C or Ctrl+D.
    output.write('\n');
    return false;
  }
}
