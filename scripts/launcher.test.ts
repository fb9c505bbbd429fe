/** Checks which Node.js kubelab runs on. Each Node.js is a script that prints its own path. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import {
  copyFileSync,
  mkdirSync,
  mkdtempDisposableSync,
  readlinkSync,
  realpathSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { COMMAND, LabRunner } from '../packages/cli/src/library/processes.ts';

/** Runs a global installation. `versions` has the Node.js in PATH, the one next to it, and the library's. */
function launch(versions: { path?: string; global?: string; library?: string }, env = {}) {
  using folder = mkdtempDisposableSync(join(realpathSync(tmpdir()), 'kubelab test-'));
  const at = (name: string) => {
    mkdirSync(dirname(join(folder.path, name)), { recursive: true });
    return join(folder.path, name);
  };
  for (const [place, version] of Object.entries(versions)) {
    const script = `#!/bin/sh\nif [ "$1" = --version ]; then echo ${version}; else printf %s "$0"; fi`;
    writeFileSync(at(`${place}/bin/node`), script, { mode: 0o755 });
  }
  symlinkSync('/usr/bin/readlink', at('path/bin/readlink'));
  const launcher = at('global/lib/node_modules/kubelab/kubelab');
  copyFileSync(COMMAND, launcher);

  const { status, stdout, stderr } = spawnSync(launcher, {
    env: {
      PATH: at('path/bin'),
      ...(versions.library && { KUBELAB_NODEJS: at('library/bin/node') }),
      ...env,
    },
    encoding: 'utf8',
  });
  return { status, stderr, place: stdout.split('/').at(-3) };
}

test('the launcher prefers the Node.js in PATH, and tries the one of a global installation next', () => {
  assert.equal(launch({ path: 'v26.1.0', global: 'v27.0.0' }).place, 'path');
  assert.equal(launch({ path: 'v24.21.0', global: 'v26.1.0' }).place, 'global');
  assert.equal(launch({ global: 'v26.1.0' }).place, 'global');
});

test('the library uses the Node.js that runs it, unless that is too old', () => {
  assert.equal(new LabRunner('lab', tmpdir(), 'nothing').env['KUBELAB_NODEJS'], process.execPath);
  assert.equal(launch({ path: 'v24.21.0', library: 'v26.1.0' }).place, 'library');
  assert.equal(launch({ path: 'v27.0.0', library: 'v26.1.0' }).place, 'library');
  assert.equal(launch({ path: 'v26.1.0', library: 'v24.21.0' }).place, 'path');
});

test('without a supported Node.js, the launcher names the required version, and the fix for sudo', () => {
  const { status, stderr } = launch({ path: 'v24.21.0', global: 'v22.0.0' }, { SUDO_USER: 'ada' });
  assert.equal(status, 1);
  assert.match(stderr, /26 or later is required \(found v24.21.0\).*sudo env "PATH=\$PATH"/s);
  assert.match(launch({}).stderr, /\(found none\); see \S+\n$/);
});

test('a checkout remembers its Node.js until that is too old, and the library still uses its own', () => {
  using folder = mkdtempDisposableSync(join(realpathSync(tmpdir()), 'kubelab test-'));
  const at = (name: string) => join(folder.path, name);
  const write = (name: string, text: string) => {
    mkdirSync(dirname(at(name)), { recursive: true });
    writeFileSync(at(name), text, { mode: 0o755 });
  };
  const install = (place: string, version: string) =>
    write(
      `${place}/node`,
      `#!/bin/sh\ncase $1 in --version) echo ${version} ;; *.cjs) echo "$0" ;; *) echo ${place} ;; esac`,
    );
  const start = (place: string, env = {}) =>
    spawnSync(at('kubelab'), { env: { PATH: `${at(place)}:/usr/bin:/bin`, ...env }, encoding: 'utf8' })
      .stdout;
  for (const name of ['package-lock.json', 'node_modules/.kubelab-lock', 'node_modules/.bin/tsc'])
    write(name, '');
  copyFileSync(COMMAND, at('kubelab'));
  install('first', 'v26.1.0');
  install('second', 'v26.2.0');

  assert.deepEqual([start('first'), start('second')], ['first\n', 'first\n']);
  assert.equal(start('first', { KUBELAB_NODEJS: at('second/node') }), 'second\n');
  assert.equal(readlinkSync(at('node_modules/.bin/node')), at('first/node'));

  install('first', 'v24.21.0');
  assert.equal(start('second'), 'second\n');
  assert.equal(readlinkSync(at('node_modules/.bin/node')), at('second/node'));
});
