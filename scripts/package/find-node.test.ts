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

test("a distribution's Node.js is replaced by one download", () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'kubelab-test-'));
  const at = (name: string) => join(folder.path, name);
  const script = (name: string, text: string) =>
    writeFileSync(at(name), `#!/bin/sh\n${text}`, { mode: 0o755 });
  mkdirSync(at('package/bin'), { recursive: true });
  script('package/bin/node', 'echo v26');
  execFileSync('tar', ['-czf', 'node.tgz', 'package'], { cwd: folder.path });
  const build = {
    spec: 'node@26',
    integrity: `sha512-${hash('sha512', readFileSync(at('node.tgz')), 'base64')}`,
  };
  writeFileSync(at('node-builds.json'), JSON.stringify({ [`linux-${process.arch}`]: build }));
  copyFileSync(join(import.meta.dirname, 'find-node.cjs'), at('find-node.cjs'));
  const findWith = (npm: string, ...flags: string[]) => {
    script('npm', npm);
    const env = { PATH: `${folder.path}:${process.env.PATH}`, XDG_CACHE_HOME: at('cache') };
    const words = ['-r', './system.cjs', 'find-node.cjs', ...flags];
    return spawnSync(process.execPath, words, { cwd: folder.path, env, encoding: 'utf8' });
  };

  const shared = { platform: { value: 'linux' }, config: { value: { variables: { node_shared: true } } } };
  writeFileSync(at('system.cjs'), `Object.defineProperties(process, ${JSON.stringify(shared)})`);
  assert.equal(findWith('cp node.tgz "$4"', '--no-download').stdout, process.execPath);
  assert.match(findWith('echo other >"$4/node.tgz"').stderr, /wrong checksum/);
  assert.deepEqual(readdirSync(at('cache/kubelab/node@26')), []);
  assert.equal(findWith('cp node.tgz "$4"').stdout, process.execPath);

  rmSync(at('cache'), { recursive: true });
  assert.equal(findWith('cp node.tgz "$4"').stdout, at('cache/kubelab/node@26/node'));
  assert.equal(findWith('exit 1').stdout, at('cache/kubelab/node@26/node'));
});
