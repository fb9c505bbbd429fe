import assert from 'node:assert/strict';
import { mkdirSync, mkdtempDisposableSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { stagePackage } from './stage-package.ts';

/** Each package by its folder, with its version and dependencies. A string is a link to another folder. */
type Layout = Record<string, string | readonly [version: string, ...dependencies: string[]]>;

const PNPM = (id: string, name: string) => `node_modules/.pnpm/${id}/node_modules/${name}`;
const LAYOUTS: Record<string, Layout> = {
  npm: {
    'node_modules/kubelab': ['k', '@s/a', 'b'],
    'node_modules/@s/a': ['a', 'b'],
    'node_modules/@s/a/node_modules/b': ['b2'],
    'node_modules/b': ['b1'],
  },
  'a workspace': {
    'app/node_modules/kubelab': ['k', '@s/a', 'b'],
    'app/node_modules/b': ['b1'],
    'node_modules/@s/a': ['a', 'b'],
    'node_modules/b': ['b2'],
  },
  pnpm: {
    [PNPM('k', 'kubelab')]: ['k', '@s/a', 'b'],
    [PNPM('k', '@s/a')]: PNPM('a', '@s/a'),
    [PNPM('k', 'b')]: PNPM('b1', 'b'),
    [PNPM('a', '@s/a')]: ['a', 'b'],
    [PNPM('a', 'b')]: PNPM('b2', 'b'),
    [PNPM('b1', 'b')]: ['b1'],
    [PNPM('b2', 'b')]: ['b2'],
  },
};

for (const [name, layout] of Object.entries(LAYOUTS))
  test(`the copy of a package that ${name} installed finds the same dependencies`, async () => {
    using folder = mkdtempDisposableSync(join(tmpdir(), 'kubelab-test-'));
    const at = (path: string) => join(folder.path, 'project', path);
    for (const [path, entry] of Object.entries(layout)) {
      mkdirSync(typeof entry === 'string' ? dirname(at(path)) : at(path), { recursive: true });
      if (typeof entry === 'string') {
        symlinkSync(at(entry), at(path));
        continue;
      }
      const [version, ...needs] = entry;
      const dependencies = Object.fromEntries(needs.map((need) => [need, '*']));
      writeFileSync(at(`${path}/package.json`), JSON.stringify({ dependencies }));
      writeFileSync(
        at(`${path}/index.js`),
        `module.exports = ['${version}', ...${JSON.stringify(needs)}.map(require)]`,
      );
    }
    const [own = '', ...others] = Object.keys(layout);
    await stagePackage(at(own), join(folder.path, 'image'));
    for (const path of others) rmSync(at(path), { recursive: true, force: true });
    const load = createRequire(join(folder.path, 'image/main.js'));
    assert.deepEqual(load('kubelab'), ['k', ['a', ['b2']], ['b1']]);
    await assert.rejects(
      stagePackage(at(own), join(folder.path, 'other')),
      /@s\/a is in no node_modules folder/,
    );
  });
