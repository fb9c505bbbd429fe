/** Checks the structure of the manual. `tests/docs` runs its commands. */
import assert from 'node:assert/strict';
import { existsSync, globSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { test } from 'node:test';
import { KUBERNETES_MINOR } from '@kubelab/component-base';
import { documentPaths, read, ROOT } from './excerpts.ts';

const INDEX = 'docs/README.md';
const DIFFERENCES = 'docs/reference/differences.md';
const DOCUMENTS = globSync(['*.md', '{docs,lessons,bench,tests}/**/*.md', 'packages/{,*/}README.md'], {
  cwd: ROOT,
});

/** Code blocks and table borders count too, as they do for `wc -w`. */
const wordsOf = (page: string): string[] => read(page).trim().split(/\s+/);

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

test('the index links to every page of the manual', () => {
  const index = read(INDEX);
  assert.deepEqual(
    documentPaths().filter((page) => page !== INDEX && !index.includes(`](${relative('docs', page)})`)),
    [],
  );
});

test('the README has fewer than 1,000 words and 40 links, and starts with npm start and npm test', () => {
  const readme = read('README.md');
  const [wordCount, linkCount] = [wordsOf('README.md').length, readme.split('](').length - 1];
  assert.ok(wordCount < 1000, `it has ${wordCount} words`);
  assert.ok(linkCount < 40, `it has ${linkCount} links`);
  assert.match(readme.split('\n', 12).join('\n'), /^npm start .*\nnpm test /m);
});

test('the pages that state the version of Kubernetes state the current one', () => {
  const pages = [
    'access',
    'envtest',
    'kubectl',
    'reference/feature-gates',
    'reference/nodes',
    'reference/unimplemented',
  ];
  const outdated = ['README.md', DIFFERENCES, ...pages.map((name) => `docs/${name}.md`)].filter(
    (page) => !new RegExp(`(Kubernetes | v)1\\.${KUBERNETES_MINOR}\\b`).test(read(page)),
  );
  assert.deepEqual(outdated, []);
});

test('every link to a heading points to one that exists', () => {
  const broken = DOCUMENTS.flatMap((page) =>
    [...withoutCodeBlocks(page).matchAll(/\]\(([^):#\s]+\.md)?#([^)]+)\)/g)]
      .filter(([, path, anchor = '']) => {
        const target = path === undefined ? page : join(dirname(page), path);
        return !existsSync(join(ROOT, target)) || !anchorsOf(target).includes(anchor);
      })
      .map(([, path = '', anchor]) => `${page}: ${path}#${anchor}`),
  );
  assert.deepEqual(broken, []);
});

test(`only ${DIFFERENCES} has a section of differences or omissions`, () => {
  // Differences from kind are limits of the command `kubelab kind`, so they stay on its pages.
  const heading = /differences(?!-from-kind$)|differs|deviations|omissions|(not-|un)implemented|^left-out/;
  assert.deepEqual(
    DOCUMENTS.filter((page) => anchorsOf(page).some((anchor) => heading.test(anchor))),
    [DIFFERENCES],
  );
});
