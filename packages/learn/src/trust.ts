/** Decides which lessons need the user's consent, and collects their files for the consent prompt. */
import { globSync, readFileSync, statSync } from 'node:fs';
import { join, relative } from 'node:path';
import { ifMissing } from '@kubelab/component-base';
import { type Driver, riskNotice } from './core/risks.ts';
import { isBuiltIn, isFile, isVisibleIn, type Lesson, readAssets, readLessonFile } from './lesson.ts';
import { readTrusted } from './records.ts';

const FILE_BYTES_MAX = 1 << 20;

/**
 * Reports whether the lesson still needs the user's consent. Consent applies to one resolved path and one
 * driver, because what a lesson can do depends on the driver.
 */
export function needsConsent(lesson: Lesson, driver: Driver): boolean {
  return !isBuiltIn(lesson) && readTrusted()[lesson.folder]?.includes(driver) !== true;
}

export function noticeFor(lessons: readonly Lesson[], driver: Driver): string {
  return riskNotice(
    lessons.map((lesson) => ({ title: lesson.title, folder: lesson.folder, files: textsOf(lesson) })),
    driver,
  );
}

/**
 * Yields the name and text of the lesson's files. These are the files that `index.json` references, all other
 * manifests and scripts in the folder, and the assets.
 */
function* textsOf(lesson: Lesson): Generator<readonly [string, string]> {
  const { folder, pages } = lesson;
  const named = pages.flatMap(({ text, background, foreground, verify, hint, solution, wrong, right }) =>
    [text, background, foreground, verify, hint, solution, wrong, right].filter((name) => name !== undefined),
  );
  for (const name of new Set(named)) yield [name, ifValid(() => readLessonFile(lesson, name)) ?? ''];
  for (const name of globSync('**/*.{yaml,yml,json,sh}', { cwd: folder, exclude: ['**/node_modules'] })) {
    const path = join(folder, name);
    if (isFile(path) && isVisibleIn(path, folder) && statSync(path).size <= FILE_BYTES_MAX)
      yield [name, textOf(readFileSync(path))];
  }
  for (const { source, bytes } of ifValid(() => readAssets(lesson).files) ?? [])
    yield [relative(folder, source), textOf(bytes)];
}

/**
 * A file that is missing or invalid cannot be run, so it is left out. A failed read is an error, because the
 * next read may succeed, and run a file that the notice did not cover.
 */
function ifValid<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    return error instanceof Error && 'syscall' in error ? ifMissing(error) : undefined;
  }
}

/** Drops zero bytes, because bash ignores them and kubectl reads UTF-16, so they must not hide a risk. */
function textOf(bytes: Buffer): string {
  return bytes.toString().replaceAll('\0', '');
}
