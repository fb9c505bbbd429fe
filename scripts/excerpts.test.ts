import assert from 'node:assert/strict';
import { test } from 'node:test';
import { documentPaths, excerptsOfSources, namesIn, read, woven } from './excerpts.ts';

const excerpts = excerptsOfSources();

test('the documents show the code as it is today', () => {
  for (const path of documentPaths())
    assert.equal(read(path), woven(path, read(path), excerpts), `${path} is stale: run "npm run weave"`);
});

test('every marked region is shown in a document', () => {
  const shown = new Set(documentPaths().flatMap((path) => namesIn(read(path))));
  assert.deepEqual(new Set(excerpts.keys()), shown);
});

test('the walk through the code has excerpts of 5 to 15 lines', () => {
  const names = namesIn(read('docs/how-kubernetes-works.md'));
  assert.ok(names.length > 0);
  for (const name of names) {
    const count = excerpts.get(name)?.code.split('\n').length ?? 0;
    assert.ok(count >= 5 && count <= 15, `"${name}" has ${count} lines`);
  }
});

test('old code in a document is replaced, and a region that is gone is an error', () => {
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
  assert.throws(() => woven('docs/page.md', document, new Map()), /no source has such a region/);
});
