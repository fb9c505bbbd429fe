import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, globSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join, resolve } from 'node:path';
import { test } from 'node:test';

const ROOT = resolve(import.meta.dirname, '..');

/**
 * Removes an optional part by deleting its folder and its lines in `parts.ts`. This undoes the steps for
 * adding a part in docs/internals/developing.md.
 */
function removePart(folder: string): void {
  const list = join(dirname(folder), 'parts.ts');
  const lines = readFileSync(list, 'utf8').split('\n');
  const naming = lines.find((line) => line.includes(`'./${basename(folder)}/part.ts'`));
  assert.ok(naming !== undefined, `${list} does not name ${basename(folder)}`);
  const imported = /^import \{ (\w+) \}/.exec(naming)?.[1];
  writeFileSync(
    list,
    lines.filter((line) => line !== naming && !line.startsWith(`  ${imported},`)).join('\n'),
  );
  rmSync(folder, { recursive: true });
}

test('the components still compile after the features in their src/optional folders are removed', (t) => {
  const copy = mkdtempSync(join(tmpdir(), 'kubelab-optional-'));
  t.after(() => rmSync(copy, { recursive: true }));
  const isSource = (path: string) => !/\.test\.ts$|\/testing$/.test(path);
  for (const list of globSync('packages/*/src/optional/parts.ts', { cwd: ROOT })) {
    const member = join(list, '..', '..', '..');
    cpSync(join(ROOT, member), join(copy, member), { recursive: true, filter: isSource });
  }
  symlinkSync(join(ROOT, 'node_modules'), join(copy, 'node_modules'));
  const config = { extends: join(ROOT, 'tsconfig.json'), include: ['packages/*/src/**/*.ts'] };
  writeFileSync(join(copy, 'tsconfig.json'), JSON.stringify(config));

  const parts = globSync('packages/*/src/optional/*/part.ts', { cwd: copy });
  assert.notEqual(parts.length, 0);
  for (const part of parts) removePart(join(copy, dirname(part)));

  const tsc = spawnSync(join(ROOT, 'node_modules/.bin/tsc'), ['-p', copy], { encoding: 'utf8' });
  assert.equal(tsc.status, 0, tsc.stdout);
});
