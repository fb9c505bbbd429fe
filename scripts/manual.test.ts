/** Checks the structure of the manual. `tests/docs` runs its commands. */
import assert from 'node:assert/strict';
import { existsSync, globSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { documentPaths, read, ROOT } from './excerpts.ts';

const TASK_WORDS_MAX = 20_000;
const NOT_TASK_PAGES = ['docs/how-kubernetes-works.md', 'docs/ARCHITECTURE.md', 'docs/CONFORMANCE.md'];

const withoutCodeBlocks = (page: string): string => read(page).replaceAll(/^ *```[\s\S]*?^ *```$/gm, '');

/** Returns the anchors that GitHub generates for a page's headings. */
function anchorsOf(page: string): string[] {
  return [...withoutCodeBlocks(page).matchAll(/^#+ (.+)$/gm)].map(([, heading = '']) =>
    heading
      .toLowerCase()
      .replaceAll(/[^\w -]/g, '')
      .replaceAll(' ', '-'),
  );
}

test(`the task pages total at most ${TASK_WORDS_MAX} words`, () => {
  const pages = globSync('docs/*.md', { cwd: ROOT }).filter((page) => !NOT_TASK_PAGES.includes(page));
  // Code blocks and table borders count too, as they do for `wc -w`.
  const wordCount = pages.flatMap((page) => read(page).trim().split(/\s+/)).length;
  assert.ok(wordCount <= TASK_WORDS_MAX, `they have ${wordCount} words: move edge cases to docs/reference/`);
});

test('the README links to every page of the manual', () => {
  const readme = read('README.md');
  assert.deepEqual(
    documentPaths().filter((page) => !readme.includes(`](${page})`)),
    [],
  );
});

test('every link to a heading points to one that exists', () => {
  const pages = globSync(['*.md', '{docs,lessons,bench}/**/*.md', 'packages/*/README.md'], { cwd: ROOT });
  const broken = pages.flatMap((page) =>
    [...withoutCodeBlocks(page).matchAll(/\]\(([^):#\s]+\.md)?#([^)]+)\)/g)]
      .filter(([, path, anchor = '']) => {
        const target = path === undefined ? page : join(dirname(page), path);
        return !existsSync(join(ROOT, target)) || !anchorsOf(target).includes(anchor);
      })
      .map(([, path = '', anchor]) => `${page}: ${path}#${anchor}`),
  );
  assert.deepEqual(broken, []);
});
