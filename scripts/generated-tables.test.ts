import assert from 'node:assert/strict';
import { test } from 'node:test';
import { helpText } from '@kubelab/component-base';
import { documentPaths, read } from './excerpts.ts';
import { helpToMarkdown, withoutRepeatedFlags } from './flag-reference.ts';
import { withTables } from './generated-tables.ts';
import { metricsIn } from './metric-reference.ts';
import { sourceFile } from './tidy/source-files.ts';

test('the generated tables in the documents are up to date', () => {
  for (const name of ['unimplemented', 'commands', 'components', 'feature-gates', 'metrics']) {
    assert.ok(documentPaths().includes(`docs/reference/${name}.md`));
    assert.match(read(`docs/reference/${name}.md`), /<!-- table: /);
  }
  for (const path of documentPaths())
    assert.equal(read(path), withTables(read(path)), `${path} is stale: run "npm run weave"`);
});

test('withTables regenerates an outdated table in a document, and throws for an unknown table name', () => {
  const page = (name: string) => `Before.\n<!-- table: ${name} -->\n| stale |\n<!-- /table -->\nAfter.`;
  const updated = withTables(page('unimplemented-fields'));
  assert.match(updated, /^Before\.\n.*\| Type \| Field \|.*\nAfter\.$/s);
  assert.doesNotMatch(updated, /stale/);
  assert.throws(() => withTables(page('other')), /no generated table "other"/);
});

test("helpToMarkdown converts a command's help to a section with a table of its own flags, and escapes special characters", () => {
  const help = helpText('kubelab x <a|b>', 'Prints <a>.', {
    all: { type: 'boolean', default: false, description: 'include *' },
    name: { type: 'string', default: 'lab', description: 'the name of the lab' },
    wait: { type: 'duration', default: 2000, description: 'a|b' },
  });
  assert.deepEqual(helpToMarkdown('x', help).split('\n').filter(Boolean), [
    '## x',
    '```text',
    'kubelab x <a|b>',
    '```',
    'Prints \\<a>.',
    '| Flag | Type | Description |',
    '| --- | --- | --- |',
    '| `--all` | boolean | include \\* |',
    '| `--wait` | duration | a\\|b (default 2s) |',
  ]);
});

test('withoutRepeatedFlags refers to the first section with the same row, and keeps rows that differ', () => {
  const first = '## a\n| `--v` | number | verbosity |\n| `--port` | number | 1 |';
  assert.deepEqual(withoutRepeatedFlags([first, first.replace('## a', '## b').replace('1', '2')]), [
    first,
    '## b\n| `--port` | number | 2 |\n\nAs for [a](#a): `--v`.',
  ]);
});

test('metricsIn reads the metrics of a file, and throws if it cannot', () => {
  const of = (code: string) => metricsIn(sourceFile('a.ts', `import { gauge } from 'b';\n${code}`));
  assert.deepEqual(of("const L = ['x'] as const;\nconst A = gauge('a', 'Help.', [...L, 'y']);"), [
    { type: 'gauge', name: 'a', help: 'Help.', labels: ['x', 'y'] },
  ]);
  assert.throws(() => of("gauge(PREFIX + 'a', 'Help.');"), /a\.ts: describe each metric with literals/);
});
