/** Prepares the checkout for `npm pack`, or for an installation from a git URL. */
import { cp } from 'node:fs/promises';
import { join } from 'node:path';
import { ROOT } from '../../packages/lab/src/main-file.ts';
import { elementsOf } from '../../packages/learn/src/core/markdown.ts';
import { lessonFolders, readLesson } from '../../packages/learn/src/lesson.ts';
import { PACKED_SOURCES, readPageText } from '../../packages/learn/src/page-text.ts';
import { buildPackage } from './build.ts';

await buildPackage();

// Include the source files that lessons link to, because the dashboard displays them.
for (const lesson of lessonFolders().map(readLesson)) {
  const texts = lesson.pages
    .map((each) => readPageText(lesson, each))
    .flatMap(({ whole, hint }) => [...whole, ...hint]);
  for (const { source } of elementsOf(texts, ({ tag }) => tag === 'a'))
    if (source !== undefined) await cp(join(ROOT, source.path), join(ROOT, PACKED_SOURCES, source.path));
}
