import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { hash } from 'node:crypto';
import {
  copyFileSync,
  mkdirSync,
  mkdtempDisposableSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';

test('an old Node.js downloads a new one once, and keeps nothing from a failed or altered download', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'kubelab-test-'));
  const at = (name: string) => join(folder.path, name);
  const script = (name: string, text: string) =>
    writeFileSync(at(name), `#!/bin/sh\n${text}`, { mode: 0o755 });
  mkdirSync(at('package/bin'), { recursive: true });
  script('package/bin/node', 'echo v24');
  execFileSync('tar', ['-czf', 'node.tgz', 'package'], { cwd: folder.path });
  const build = {
    spec: 'node@24',
    integrity: `sha512-${hash('sha512', readFileSync(at('node.tgz')), 'base64')}`,
  };
  writeFileSync(at('node-builds.json'), JSON.stringify({ [`${process.platform}-${process.arch}`]: build }));
  writeFileSync(at('old.cjs'), "Object.defineProperty(process.versions, 'node', { value: '24.11.0' })");
  copyFileSync(join(import.meta.dirname, 'find-node.cjs'), at('find-node.cjs'));
  const findWith = (npm: string, ...flags: string[]) => {
    script('npm', npm);
    const env = { PATH: `${folder.path}:${process.env.PATH}` };
    const words = ['-r', './old.cjs', 'find-node.cjs', at('cache'), ...flags];
    return spawnSync(process.execPath, words, { cwd: folder.path, env, encoding: 'utf8' });
  };

  assert.match(findWith('exit 1').stderr, /could not install Node.js 24[^]*you have 24.11.0/);
  assert.match(findWith('echo other >"$4/node.tgz"').stderr, /wrong checksum/);
  assert.equal(findWith('cp node.tgz "$4"', '--no-download').status, 1);
  assert.deepEqual(readdirSync(at('cache/node@24')), []);
  assert.equal(findWith('cp node.tgz "$4"').stdout, at('cache/node@24/node'));
  assert.equal(findWith('exit 1').stdout, at('cache/node@24/node'));

  // A Linux distribution's build is replaced too, but is good enough if that has failed.
  if (process.platform !== 'linux') return;
  writeFileSync(
    at('old.cjs'),
    "Object.defineProperty(process, 'config', { value: { variables: { node_shared: true } } })",
  );
  assert.equal(findWith('exit 1').stdout, at('cache/node@24/node'));
  rmSync(at('cache'), { recursive: true });
  assert.equal(findWith('exit 1').stdout, process.execPath);
  assert.equal(findWith('cp node.tgz "$4"').stdout, process.execPath);
});
