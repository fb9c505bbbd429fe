import assert from 'node:assert/strict';
import { execFile, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { suite, test } from 'node:test';

const skip = spawnSync('etcd', ['--version']).status === 0 ? false : 'etcd is not installed';

/** Runs a test file with the installed etcd in place of kubelab's store. */
function run(file: string): Promise<{ readonly passed: boolean; readonly output: string }> {
  const { NODE_TEST_CONTEXT: _, ...env } = process.env;
  return new Promise((done) =>
    execFile(
      process.execPath,
      ['--test', '--test-reporter=spec', join(import.meta.dirname, file)],
      { env: { ...env, KUBELAB_TEST_STORE: 'etcd' }, maxBuffer: 1 << 26 },
      (error, output) => done({ passed: error === null, output }),
    ),
  );
}

suite('an API server on a real etcd', { skip, timeout: 600_000 }, () => {
  for (const file of ['apiserver.long.test.ts', 'high-availability.long.test.ts']) {
    test(`${file} passes on real etcd, as it does on etcd-lite`, async () => {
      const { passed, output } = await run(file);
      assert.match(output, /pass [1-9]/);
      assert.ok(passed, output);
    });
  }
});
