import assert from 'node:assert/strict';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { suite, test } from 'node:test';
import { awaitOutput, crashtest, create, operator, scratch, withoutKubectl } from './support.ts';

const FLAGS = ['--settle=2s', `--workload=${create()} && ${awaitOutput('get secret db-tls')}`];

suite('crashtest', { concurrency: true, skip: withoutKubectl }, () => {
  test('finds a planted bug, reports it once, and leaves only the report', async (t) => {
    const folder = await scratch(t);
    const report = join(folder, 'report');
    const { code, stdout, stderr } = await crashtest(
      folder,
      ...FLAGS,
      '--report',
      report,
      '--',
      ...operator('crash'),
    );
    assert.equal(code, 1, stdout + stderr);
    assert.match(
      stdout,
      /^1\. Killed after creating Secret db-tls\. Secret db-tls-internal was never created\.$/m,
    );
    assert.match(stdout, /^1 finding in (\d+) of \1 trials/m);
    assert.deepEqual(await readdir(folder), ['report']);
    const read = (file: string) => readFile(join(report, file), 'utf8');
    assert.match(await read('finding-1/operator.log'), /was killed by SIGKILL, and is restarted/);
    assert.match(await read('finding-1/diff.txt'), /^-count: 1\n\+count: 0$/m);
    assert.match(await read('finding-1/recording.html'), /^<!doctype html>/i);
    assert.match(await read('finding-1/replay.json'), /"format": 1/);
    assert.match(await read('junit.xml'), /<failure message="Killed after/);
  });

  test('finds nothing in the same operator without the bug', async (t) => {
    const { code, stdout, stderr } = await crashtest(
      await scratch(t),
      ...FLAGS,
      '--json',
      '--',
      ...operator(),
    );
    assert.equal(code, 0, stdout + stderr);
    const { trials } = JSON.parse(stdout) as { trials: { result: string; fault: { type: string } }[] };
    const crashes = trials.filter(({ fault }) => fault.type === 'crash');
    assert.deepEqual(
      crashes.map(({ result }) => result),
      ['passed', 'passed'],
    );
  });
});
