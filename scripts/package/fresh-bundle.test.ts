import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { SOURCES } from '../../packages/lab/src/drivers/bundle-members.ts';

const FILES = [
  'package.json',
  'package-lock.json',
  'images/build.ts',
  'node_modules/.kubelab-lock',
  'packages/cli/package.json',
  'packages/cli/src/main.ts',
  'packages/cli/src/deep/table.json',
  'packages/dns/src/main.ts',
  'scripts/package/bundle.ts',
  'older.ts',
];

const CHANGES: Readonly<Record<string, (at: (path: string) => string) => void>> = {
  'an edit': (at) => fs.appendFileSync(at('packages/cli/src/deep/table.json'), ' '),
  'an edit of a component': (at) => fs.appendFileSync(at('packages/dns/src/main.ts'), ' '),
  'a deletion': (at) => fs.rmSync(at('packages/cli/src/deep/table.json')),
  'a file is replaced by an older one': (at) => fs.renameSync(at('older.ts'), at('packages/cli/src/main.ts')),
  'an edit that keeps the modification time': (at) => fs.utimesSync(at('scripts/package/bundle.ts'), 1, 1),
  'bundles are copied from another checkout': (at) =>
    fs.writeFileSync(at('.cache/members/current/checked'), `/other\n${SOURCES.join(' ')}\n`),
  'an update from a version that did not list the sources': (at) =>
    fs.writeFileSync(at('.cache/members/current/checked'), `${at('')}\n`),
};

for (const [name, change] of Object.entries(CHANGES)) {
  test(`./kubelab runs the prebuilt bundle, but falls back to the TypeScript sources after ${name}`, async (t) => {
    const root = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'kubelab checkout ')));
    t.after(() => fs.rmSync(root, { recursive: true }));
    const at = (path: string) => join(root, path);
    const write = (path: string, text: string) => {
      fs.mkdirSync(dirname(at(path)), { recursive: true });
      fs.writeFileSync(at(path), text, { mode: 0o755 });
      return fs.statSync(at(path)).ctimeMs;
    };
    for (const path of FILES) write(path, '');
    // This fake Node.js only prints the file that it was asked to run.
    write(
      'node_modules/.bin/node',
      '#!/bin/sh\nfor word; do case $word in --version) echo v26.0.0 ;; */*) printf %s "${word##*/}" ;; esac; done',
    );
    write('kubelab', fs.readFileSync(join(import.meta.dirname, '../../kubelab'), 'utf8'));
    const checkedMs = write('.cache/members/current/checked', `${root}\n${SOURCES.join(' ')}\n`);
    const started = (env = {}, ...words: string[]) =>
      execFileSync('sh', [at('kubelab'), ...words], {
        env: { PATH: process.env['PATH'], ...env },
        encoding: 'utf8',
      });
    assert.deepEqual([started(), started({ KUBELAB_SOURCES: '1' })], ['kubelab.js', 'main.ts']);
    await eventually('the file system clock has advanced', () => write('clock', 'tick') > checkedMs);
    change(at);
    assert.equal(started(), 'main.ts');

    // "restart" stays quick, unless its own code may have changed.
    const isQuick = name === 'an edit of a component';
    assert.equal(started({}, 'restart'), isQuick ? 'kubelab.js' : 'main.ts');
    assert.equal(fs.existsSync(at('.cache/members/current/edited')), isQuick);
  });
}
