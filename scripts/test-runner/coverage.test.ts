import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempDisposable, realpath, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { gapsOf, mergeCoverage } from './coverage.ts';

const PROGRAM = `type Word = '…' | string;
function answer(word: Word): string {
  if (word === 'a') return 'first';
  if (word === 'b') return 'second';
  if (word === 'c') {
    const text = 'third';
    // A comment does not split a range.
    return text;
  }
  return 'other';
}
answer(process.argv[2]);
`;

test('a line is covered if any process ran all of it, and types and incomplete coverage files are ignored', async () => {
  await using scratch = await mkdtempDisposable(join(tmpdir(), 'kubelab-coverage-'));
  const root = await realpath(scratch.path);
  const folder = join(root, 'v8');
  const files = { 'main.mts': PROGRAM, 'unused.mts': 'export const a = 1;', 'types.mts': 'type A = 1;' };
  for (const [name, text] of Object.entries(files)) await writeFile(join(root, name), text);
  for (const word of ['a', 'z'])
    await promisify(execFile)(process.execPath, [join(root, 'main.mts'), word], {
      env: { NODE_V8_COVERAGE: folder },
    });
  await writeFile(join(folder, 'killed.json'), '{"result": [');

  assert.deepEqual(mergeCoverage(folder, root, Object.keys(files)).map(gapsOf), [
    'main.mts: 4-8\n',
    'unused.mts: not loaded\n',
    '',
  ]);
});
