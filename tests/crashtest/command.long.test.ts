import assert from 'node:assert/strict';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { suite, test } from 'node:test';
import { shownOutput } from '../docs/shown-output.ts';
import { execute, ROOT } from '../support/lab.ts';
import { awaitOutput, crashtest, create, operator, scratch, withoutKubectl } from './support.ts';

const FLAGS = ['--settle=2s', `--workload=${create()} && ${awaitOutput('get secret db-tls')}`];

suite('crashtest', { concurrency: true, skip: withoutKubectl }, () => {
  test('crashtest finds a deliberate bug in an operator, reports it once, and leaves no files except the report', async (t) => {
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
    const printed = stdout.replaceAll(`${folder}/`, '').split('\n');
    // The README leaves out the lines that depend on timing.
    for (const line of shownOutput('README.md', './kubelab crashtest').split('\n'))
      assert.ok(
        line.trim() === '...' || printed.includes(line),
        `the README's "${line}" is not in:\n${stdout}`,
      );
    assert.match(stdout, /^1 finding in (\d+) of \1 trials/m);
    assert.deepEqual(await readdir(folder), ['report']);
    const read = (file: string) => readFile(join(report, file), 'utf8');
    assert.match(await read('finding-1/operator.log'), /was killed by SIGKILL, and is restarted/);
    assert.match(await read('finding-1/diff.txt'), /^-count: 1\n\+count: 0$/m);
    assert.match(await read('finding-1/diff.txt'), /^ create Secret db-tls-internal +<$[^]*^-kind: Secret$/m);
    assert.match(await read('finding-1/recording.html'), /^<!doctype html>/i);
    assert.match(await read('finding-1/replay.json'), /"format": 1/);
    assert.match(await read('junit.xml'), /<failure message="Killed after/);
  });

  test('--loops reports an operator that keeps setting a timestamp, and passes one that rests', async (t) => {
    const folder = await scratch(t);
    const check = (bug: string) => crashtest(folder, ...FLAGS, '--loops', '--', ...operator(bug));
    const [restless, calm] = await Promise.all([check('loop'), check('')]);
    assert.equal(restless.code, 1, restless.stdout + restless.stderr);
    assert.match(
      restless.stdout,
      /writing ConfigMap db .* times an hour\. The writes change metadata\.annotations\.checked/,
    );
    assert.equal(calm.code, 0, calm.stdout + calm.stderr);
    assert.match(calm.stdout, /^No loops /);
  });

  test('crashtest rejects invalid arguments before it starts a lab', async (t) => {
    const folder = await scratch(t);
    const at = { action: 'create', resource: 'secrets', object: 'Secret a', fields: '', nth: 1 };
    const file = {
      kind: 'CrashtestReplay',
      format: 1,
      operator: ['./op.sh'],
      workload: 'true',
      fault: { type: 'crash', at },
    };
    await writeFile(join(folder, 'replay.json'), JSON.stringify(file));
    // Run kubelab from outside the checkout. Its hints must then give the path to the command, not
    // `./kubelab`.
    const replay = [
      '-c',
      'cd "$1" && exec "$0" crashtest --replay replay.json',
      join(ROOT, 'kubelab'),
      folder,
    ];
    const { stderr } = await execute('sh', replay);
    assert.match(stderr, /"\.\/op\.sh" is not an executable file: it does not exist in [^]*current folder/);
    assert.doesNotMatch(stderr, /"\.\/kubelab /);
    for (const flag of ['--shard=5/4', '--jobs=0', '--attempts=2', '--accepted=missing.txt']) {
      const result = await crashtest(folder, flag, '--workload=true', '--', 'true');
      assert.deepEqual(
        [result.code, result.stderr.includes(flag.split('=')[0] ?? '')],
        [2, true],
        result.stderr,
      );
    }
  });

  test('crashtest reports no findings for an operator without bugs', async (t) => {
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
