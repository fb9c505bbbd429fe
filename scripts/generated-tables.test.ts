import assert from 'node:assert/strict';
import { test } from 'node:test';
import { documentPaths, read } from './excerpts.ts';
import { withTables } from './generated-tables.ts';

test('the generated tables in the documents are up to date', () => {
  assert.ok(documentPaths().includes('docs/reference/unimplemented.md'));
  for (const path of documentPaths())
    assert.equal(read(path), withTables(read(path)), `${path} is stale: run "npm run weave"`);
});

test('old rows are replaced, and an unknown table is an error', () => {
  const page = (name: string) => `Before.\n<!-- table: ${name} -->\n| stale |\n<!-- /table -->\nAfter.`;
  const updated = withTables(page('unimplemented-fields'));
  assert.match(updated, /^Before\.\n.*\| Type \| Field \|.*\nAfter\.$/s);
  assert.doesNotMatch(updated, /stale/);
  assert.throws(() => withTables(page('other')), /no generated table "other"/);
});
