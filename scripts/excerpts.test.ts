import assert from 'node:assert/strict';
import { existsSync, globSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { documentPaths, excerptsOfSources, namesIn, read, ROOT, woven } from './excerpts.ts';

const excerpts = excerptsOfSources();

/**
 * A lesson names a region in a link, `[text](../../packages/…/file.ts#region)`, and the lesson player shows
 * that region.
 */
const lessonLinks = globSync('lessons/**/*.md', { cwd: ROOT }).flatMap((page) =>
  [...read(page).matchAll(/\]\((\.[^)#]+)(?:#([^)]+))?\)/g)].map(([, link = '', region]) => ({
    page,
    path: join(dirname(page), link),
    region,
  })),
);

test('the code excerpts in the documents are up to date', () => {
  for (const path of documentPaths())
    assert.equal(read(path), woven(path, read(path), excerpts), `${path} is stale: run "npm run weave"`);
});

test('every code region marked as an excerpt is used by a document or a lesson', () => {
  const shown = documentPaths().flatMap((path) => namesIn(read(path)));
  const linked = lessonLinks.flatMap(({ region }) => region ?? []);
  assert.deepEqual(new Set(excerpts.keys()), new Set([...shown, ...linked]));
});

test('every lesson links to code, and each link points to an existing file and region', () => {
  for (const index of globSync('lessons/*/index.json', { cwd: ROOT }))
    assert.ok(
      lessonLinks.some(({ page, path }) => dirname(page) === dirname(index) && path.startsWith('packages/')),
      `${dirname(index)} links to no code`,
    );
  const broken = lessonLinks.filter(({ path, region }) =>
    region === undefined ? !existsSync(join(ROOT, path)) : excerpts.get(region)?.path !== path,
  );
  assert.deepEqual(broken, []);
});

test('the excerpts in the code walkthrough have 5 to 15 lines, not counting blank ones', () => {
  const names = namesIn(read('docs/how-kubernetes-works.md'));
  assert.ok(names.length > 0);
  for (const name of names) {
    const count = excerpts.get(name)?.code.split(/\n+/).length ?? 0;
    assert.ok(count >= 5 && count <= 15, `"${name}" has ${count} lines`);
  }
});

test('an outdated code excerpt in a document is regenerated, and an unknown excerpt name throws an error', () => {
  const document = 'Before.\n<!-- excerpt: sum -->\nold\n<!-- /excerpt -->\nAfter.';
  const sources = new Map([['sum', { path: 'packages/a/src/b.ts', code: 'return `$&${1 + 2}`;' }]]);
  assert.deepEqual(woven('docs/page.md', document, sources).split('\n'), [
    'Before.',
    '<!-- excerpt: sum -->',
    '```ts',
    'return `$&${1 + 2}`;',
    '```',
    '<sub>[packages/a/src/b.ts](../packages/a/src/b.ts)</sub>',
    '<!-- /excerpt -->',
    'After.',
  ]);
  assert.throws(() => woven('docs/page.md', document, new Map()), /no source file has such a region/);
});
