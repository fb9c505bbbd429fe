import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { test } from 'node:test';

const ROOT = resolve(import.meta.dirname, '../..');

interface Manifest {
  readonly private?: boolean;
  readonly dependencies?: Readonly<Record<string, string>>;
}

function manifest(folder: string): Manifest {
  return JSON.parse(readFileSync(join(ROOT, folder, 'package.json'), 'utf8')) as Manifest;
}

const PACKAGES = readdirSync(join(ROOT, 'packages')).filter((name) => name !== 'README.md');

test('the root package.json lists every external dependency of the workspace packages', () => {
  const needed = PACKAGES.map((name) => manifest(`packages/${name}`))
    .flatMap(({ dependencies = {} }) => Object.entries(dependencies))
    .filter(([name]) => !/^(@kubelab\/|raft-consensus$)/.test(name))
    // The package contains the texts from these, which `descriptions.ts` extracts.
    .filter(([name]) => !/^@?kubernetes-models\b/.test(name));
  const { dependencies = {} } = manifest('.');
  const missing = needed.filter(([name, version]) => dependencies[name] !== version);
  assert.deepEqual(
    missing,
    [],
    'write them into "dependencies" of the root package.json, then run npm install',
  );
  const names = new Set(needed.map(([name]) => name));
  assert.deepEqual(
    Object.keys(dependencies).filter((name) => !names.has(name)),
    [],
    'no package needs these dependencies any more',
  );
});

test('only the root package can be published', () => {
  assert.deepEqual(
    PACKAGES.filter((name) => manifest(`packages/${name}`).private !== true),
    [],
  );
  assert.notEqual(manifest('.').private, true);
});
