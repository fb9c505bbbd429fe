import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { onlyPrograms } from '@kubelab/lab/testing';
import { runcWrapper } from './runc-wrapper.ts';

const PATH = process.env['PATH'];

test('runc is used directly if the cpu controller works', () => {
  assert.equal(runcWrapper({ isWritable: true, missing: ['memory'] }), undefined);
});

for (const isWritable of [true, false]) {
  test(`the runc wrapper strips unsupported settings when cgroups are ${isWritable ? 'writable' : 'read-only'}`, {
    skip: process.platform !== 'linux' && 'needs Linux',
  }, (t) => {
    const folder = onlyPrograms(t, { runc: 'echo "$@"' });
    const file = join(folder, 'config.json');
    const env = ['SETTINGS={"cpu":{"a":1},"cgroupsPath":"b"}'];
    writeFileSync(
      file,
      JSON.stringify({ env, linux: { resources: { cpu: { shares: 2 } }, cgroupsPath: '/pod' } }),
    );
    const script = runcWrapper({ isWritable, missing: ['cpu', 'memory'] }) ?? '';
    const call = (...words: readonly string[]) =>
      execFileSync('/bin/sh', ['-c', script, 'runc', ...words], {
        env: { PATH: `${folder}:${PATH}` },
        encoding: 'utf8',
      });
    assert.equal(
      call('create', '--bundle', folder, 'id'),
      `${isWritable ? '' : '--rootless=true '}create --bundle ${folder} id\n`,
    );
    assert.deepEqual(JSON.parse(readFileSync(file, 'utf8')), {
      env,
      linux: { resources: { cpu: {} }, cgroupsPath: isWritable ? '/pod' : '' },
    });
    assert.equal(call('update', 'id'), '');
  });
}
