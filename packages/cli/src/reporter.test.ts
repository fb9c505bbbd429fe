import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

test('OPS-1 the operations and their modules neither write to the terminal nor import a CLI command', () => {
  const cwd = import.meta.dirname;
  const files = globSync(['{operations,up,kind}/*.ts', 'cluster/{failing,upstream-roles,wait-ready}.ts'], {
    cwd,
    exclude: ['**/*.test.ts'],
  });
  const banned = /process\.std(out|err)|console\.|\/terminal\.ts'|\/commands\//;
  const offenders = files.filter((file) => banned.test(readFileSync(join(cwd, file), 'utf8')));
  assert.ok(files.length > 0);
  assert.deepEqual(offenders, []);
});
