import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { suite, test, type TestContext } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { execute, ROOT } from '../support/lab.ts';
import { UPSTREAM_DIR, withoutUpstream } from '../support/upstream.ts';
import { awaitOutput, crashtest, create, operator, scratch, withoutKubectl } from './support.ts';

const CREATE = `${create({ backups: '1' })} && kubectl wait configmap/db --for=jsonpath={.data.ready}=1 --timeout=5m`;
const DELETE = `${CREATE} && kubectl delete configmap db`;

const moment = (action: string, resource: string, object: string, fields = '') => ({
  action,
  resource,
  object,
  fields,
  nth: 1,
});
const BACKUP = moment('create', 'serviceaccounts', 'ServiceAccount * of ConfigMap db');
const DELETION = moment('delete', 'configmaps', 'ConfigMap db');
const TWO_BACKUPS = /ServiceAccount \* of ConfigMap db: 2 objects instead of 1\./;
const LEFT_BEHIND = /Secret db-volume was left behind\./;

/** The planted bug, the workload, the fault that reveals the bug, and the symptom. */
const CASES = [
  ['lost-response', CREATE, { type: 'lost-response', at: BACKUP }, TWO_BACKUPS],
  [
    'lag',
    CREATE,
    { type: 'lag', at: BACKUP },
    /ServiceAccount \* of ConfigMap db: \d objects instead of 1\./,
  ],
  [
    'conflict',
    CREATE,
    {
      type: 'conflict',
      at: moment('update', 'configmaps', 'ConfigMap db', 'metadata.finalizers'),
      subresource: '',
      earlierWrites: 0,
    },
    /The operator exited with code 3\./,
  ],
  ['missed-event', DELETE, { type: 'downtime', at: DELETION }, LEFT_BEHIND],
  ['missed-event', DELETE, { type: 'relist', at: DELETION }, LEFT_BEHIND],
  [
    'old-view',
    `${DELETE} && ${CREATE}`,
    { type: 'old-view', at: moment('delete', 'secrets', 'Secret db-volume') },
    /Secret db-volume was created 3 times, but twice in undisturbed runs\./,
  ],
  [
    'slow-list',
    CREATE,
    { type: 'slow-list', at: BACKUP, isSettled: true, resource: 'serviceaccounts' },
    TWO_BACKUPS,
  ],
  [
    'late-write',
    `${create({ backups: '1' })} && ${awaitOutput('get serviceaccounts -l backup -o name')} && sleep 1 && kubectl label configmap db tier=gold`,
    {
      type: 'late-write',
      at: moment('update', 'configmaps', 'ConfigMap db', 'data.ready'),
      subresource: '',
      earlierWrites: 1,
    },
    /ConfigMap db has no metadata\.labels\.tier\./,
  ],
] as const;

/**
 * These faults reveal their bug only if the timing is right, which a busy machine can prevent, so their
 * replays get a second attempt.
 */
const TIMING_DEPENDENT: readonly string[] = ['lag', 'old-view', 'slow-list', 'late-write'];

async function replay(t: TestContext, [bug, workload, fault]: (typeof CASES)[number], ...words: string[]) {
  const folder = await scratch(t);
  const file = {
    kind: 'CrashtestReplay',
    format: 1,
    operator: operator(bug),
    workload,
    fault,
    options: { settle: 2000 },
  };
  await writeFile(join(folder, 'replay.json'), JSON.stringify(file));
  const attempts = TIMING_DEPENDENT.includes(fault.type) ? 2 : 1;
  return crashtest(folder, '--replay', join(folder, 'replay.json'), `--attempts=${attempts}`, ...words);
}

/** Waits until the child's stderr matches `pattern`. */
function outputOf(child: ChildProcess, pattern: RegExp): Promise<void> {
  let output = '';
  return new Promise((resolve, reject) => {
    child.stderr?.on('data', (chunk: Buffer) => pattern.test((output += chunk.toString())) && resolve());
    child.once('exit', () => reject(new Error(`the output does not match ${pattern}: ${output}`)));
  });
}

suite('crashtest', { concurrency: 2, skip: withoutKubectl }, () => {
  test('with --jobs=2, a correct operator passes the trials of every fault type', async (t) => {
    const { code, stdout, stderr } = await crashtest(
      await scratch(t),
      '--json',
      '--jobs=2',
      '--workload',
      DELETE,
      '--',
      ...operator(),
    );
    assert.equal(code, 0, stdout + stderr);
    const { trials } = JSON.parse(stdout) as { trials: { result: string; fault: { type: string } }[] };
    assert.equal(
      new Set(trials.flatMap(({ result, fault }) => (result === 'passed' ? [fault.type] : []))).size,
      10,
    );
  });

  test('a replay with --upstream=all confirms an operator bug on upstream Kubernetes', {
    skip: withoutUpstream,
  }, async (t) => {
    const { code, stdout, stderr } = await replay(
      t,
      CASES[2],
      '--upstream=all',
      `--upstream-dir=${UPSTREAM_DIR}`,
    );
    assert.equal(code, 1, stdout + stderr);
    assert.match(stdout, /On real Kubernetes: confirmed\./);
  });

  // Skip the first case, because the test of --invariant already replays it.
  for (const each of CASES.slice(1))
    test(`${each[2].type} reveals the bug "${each[0]}"`, async (t) => {
      const { code, stdout, stderr } = await replay(t, each);
      assert.equal(code, 1, stdout + stderr);
      assert.match(stdout, each[3]);
    });

  test('a failing --check is reported as a finding, and its replay passes once the bug is fixed', async (t) => {
    const folder = await scratch(t);
    const check = 'kubectl get configmap/from-setup secret/db-tls-internal';
    const at = moment('create', 'secrets', 'Secret db-tls');
    const file = {
      kind: 'CrashtestReplay',
      format: 1,
      operator: operator('crash'),
      workload: create(),
      fault: { type: 'crash', at },
    };
    await writeFile(join(folder, 'first.json'), JSON.stringify(file));
    const flags = [
      '--setup',
      'kubectl create configmap from-setup',
      '--check',
      check,
      '--settle=2s',
      '--report',
      folder,
    ];
    const found = await crashtest(folder, '--replay', join(folder, 'first.json'), '--attempts=1', ...flags);
    assert.match(found.stdout, /The check exited with code 1\./, found.stderr);
    const fixed = await crashtest(
      folder,
      '--replay',
      join(folder, 'finding-1/replay.json'),
      `--report=${folder}`,
      '--',
      ...operator(),
    );
    assert.match(
      fixed.stdout,
      /^The recorded symptom came back in 0 of 5 attempts: .*\n\nNo findings in 1 of 1 trial .*; 1 passed\. The replay failed in 0 of 5/,
      fixed.stderr,
    );
    assert.match(await readFile(join(folder, 'finding-1/finding.txt'), 'utf8'), /The check exited/);
    assert.deepEqual([found.code, fixed.code], [1, 0]);
  });

  test('an action that a stale cache repeats is found in the second trial, although the final state is right', async (t) => {
    const folder = await scratch(t);
    const workload = `--workload=${create()} && kubectl wait configmap/db --for=jsonpath={.data.evicted}=true`;
    const { code, stdout, stderr } = await crashtest(
      folder,
      workload,
      '--settle=2s',
      `--report=${folder}`,
      '--',
      ...operator('repeat'),
    );
    assert.match(stdout, /^1\. .*ConfigMap db got \d+ Evicted Events instead of \d\.$/m, stderr);
    assert.match(stderr, /\[2\/.*suspected: .*\nConfirming: .*\nFound: /);
    assert.match(
      await readFile(join(folder, 'finding-1/diff.txt'), 'utf8'),
      /> update ConfigMap db \(no change\) ×\d+$/m,
    );
    assert.equal(code, 1);
    const again = await crashtest(folder, '--replay', join(folder, 'finding-1/replay.json'), '--attempts=2');
    assert.match(
      again.stdout,
      /^The recorded symptom came back in [12] of 2 attempts: ConfigMap db got/,
      again.stderr,
    );
  });

  test("a lost-response fault reveals the operator's bug, and --invariant names the change that broke the invariant", async (t) => {
    const atMostOne = 'size(objects.ServiceAccount.filter(a, has(a.metadata.generateName))) <= 1';
    const { code, stdout, stderr } = await replay(t, CASES[0], '--invariant', atMostOne);
    assert.equal(code, 1, stdout + stderr);
    assert.match(stdout, CASES[0][3]);
    assert.match(
      stdout,
      /was false after the creation of ServiceAccount \* of ConfigMap db \(2nd time\)/,
      stderr,
    );
    const invalid = await replay(t, CASES[0], '--invariant', 'size(pods) < 2');
    assert.match(invalid.stderr, /"--invariant" flag: .*undeclared reference to 'pods'/);
    assert.equal(invalid.code, 2);
  });

  test('a replay exits with code 2 if the change that should trigger its fault never occurs', async (t) => {
    const { code, stdout, stderr } = await replay(t, CASES[0], '--workload', create());
    assert.match(
      stdout,
      /No verdict for 1 trial: the change at which to inject the fault did not occur/,
      stderr,
    );
    assert.equal(code, 2);
  });

  test('a pod that is slow to become ready, with or without the injected fault, is not reported as an operator bug', async (t) => {
    const folder = await scratch(t);
    // The probe's initial delay is longer than a whole run without faults, but shorter than the 12 s that the
    // operator takes to restart.
    const readinessProbe = { exec: { command: ['true'] }, initialDelaySeconds: 9 };
    const overrides = { spec: { containers: [{ name: 'slow', image: 'slow', readinessProbe }] } };
    const file = {
      kind: 'CrashtestReplay',
      format: 1,
      operator: [
        'sh',
        '-c',
        'test ! -e "$TMPDIR/running" || sleep 12; exec "$@"',
        'sh',
        ...operator('crash'),
      ],
      workload: `touch "$TMPDIR/running" && kubectl run slow --image=slow --overrides='${JSON.stringify(overrides)}' && ${create()}`,
      check: 'rm "$TMPDIR/running"',
      fault: { type: 'crash', at: moment('create', 'secrets', 'Secret db-tls') },
    };
    // Write the file as a Windows editor would: with a byte order mark and CRLF.
    await writeFile(join(folder, 'replay.json'), `\ufeff${JSON.stringify(file)}\r\n`);
    const { stdout, stderr } = await crashtest(
      folder,
      '--json',
      '--attempts=1',
      '--replay',
      join(folder, 'replay.json'),
    );
    const { findings } = JSON.parse(stdout || '{}') as { findings?: { symptoms: { message: string }[] }[] };
    assert.deepEqual(
      findings?.flatMap(({ symptoms }) => symptoms.map(({ message }) => message)),
      ['Secret db-tls-internal was never created.'],
      stderr,
    );
  });

  test('an operator failure that cannot be reproduced is reported as intermittent, even if the workload sleeps', async (t) => {
    // The operator misbehaves only the fifth time that it starts. The fifth start is the restart in the first
    // trial.
    const flaky =
      'echo >> "$TMPDIR/starts"; test $(wc -l < "$TMPDIR/starts") -ne 5 || kubectl create configmap once; exec "$@"';
    const workload = `--workload=${CREATE} && sleep 3 && kubectl label configmap db tier=gold`;
    const flags = [workload, '--settle=1s', '--budget=1ms'];
    const { stdout, stderr } = await crashtest(
      await scratch(t),
      ...flags,
      '--',
      'sh',
      '-c',
      flaky,
      'sh',
      ...operator(),
    );
    assert.match(stdout, /0 passed\. 1 intermittent symptom\.[^]*ConfigMap once exists/, stdout + stderr);
  });

  test('if the baseline runs fail or end in different states, the command prints the reason and exits with code 2', async (t) => {
    const folder = await scratch(t);
    const failed = await crashtest(
      folder,
      '--workload',
      'echo no such file >&2; exit 7',
      '--',
      ...operator(),
    );
    assert.equal(failed.code, 2);
    assert.match(
      failed.stderr,
      /an undisturbed run failed\. The workload exited with code 7\.[^]*no such file/,
    );
    const once = `${CREATE}; mkdir "$TMPDIR/once" && kubectl create configmap first; true`;
    const varied = await crashtest(folder, '--settle=1s', '--workload', once, '--', ...operator());
    assert.equal(varied.code, 2);
    assert.match(varied.stderr, /disagree\.\n {2}ConfigMap first: the runs ended with 1, 0, 0/);
  });

  test('an interrupted run reports the problem found so far, and writes an accept.txt that makes a rerun pass', async (t) => {
    const folder = await scratch(t);
    const [report, junit] = [join(folder, 'report'), join(folder, 'junit.xml')];
    const flags = ['--settle=2s', `--workload=${create()} && ${awaitOutput('get secret db-tls')}`];
    const words = [
      'crashtest',
      ...flags,
      `--report=${report}`,
      `--junit=${junit}`,
      '--',
      ...operator('crash'),
    ];
    const child = spawn(join(ROOT, 'kubelab'), words, {
      cwd: folder,
      env: { ...process.env, TMPDIR: folder },
    });
    const exit = once(child, 'exit');
    await outputOf(child, /Suspected: Killed after creating Secret db-tls\./);
    child.kill('SIGINT');
    assert.equal((await exit)[0], 130);
    assert.match(
      await readFile(join(report, 'report.txt'), 'utf8'),
      / 1 intermittent symptom\..*\nThe test stopped early/,
    );
    assert.match(await readFile(junit, 'utf8'), /<error message="interrupted by SIGINT"/);

    const accepted = `--accepted=${join(report, 'intermittent-1/accept.txt')}`;
    const { code, stdout, stderr } = await crashtest(
      folder,
      ...flags,
      accepted,
      '--shard=1/1',
      '--',
      ...operator('crash'),
    );
    assert.match(
      stdout,
      /^No findings .* with accepted findings\. 100% of the plan ran \(shard 1\/1\)\./,
      stderr,
    );
    assert.equal(code, 0);
  });

  for (const signal of ['SIGINT', 'SIGKILL'] as const)
    test(`${signal} leaves no process or lab behind, and the operator cannot reach the user's kubeconfig`, async (t) => {
      const [folder, home] = [await scratch(t), await scratch(t)];
      await mkdir(join(home, '.kube'));
      await writeFile(join(home, '.kube/config'), 'mine');
      const workload = `cp ~/.kube/config ${home}/seen; sleep 600 # ${folder}`;
      const child = spawn(
        join(ROOT, 'kubelab'),
        ['crashtest', '--workload', workload, `--junit=${home}/junit.xml`, '--', ...operator(folder)],
        {
          env: { ...process.env, TMPDIR: folder, HOME: home },
          stdio: ['ignore', 'ignore', 'pipe'],
        },
      );
      const exit = once(child, 'exit');
      while (child.exitCode === null && !(await readdir(home)).includes('seen')) await delay(100);
      if (signal === 'SIGINT') await outputOf(child, /The workload is still running, .*--timeout/);
      child.kill(signal);
      assert.equal((await exit)[0], signal === 'SIGINT' ? 130 : null);
      if (signal === 'SIGINT') assert.match(await readFile(join(home, 'junit.xml'), 'utf8'), /errors="1"/);
      // After SIGKILL, other processes do the cleanup, so wait for them.
      for (let tries = signal === 'SIGKILL' ? 600 : 0; tries > 0; tries--)
        if ((await readdir(folder)).length > 0) await delay(100);
      assert.deepEqual(await readdir(folder), []);
      if (signal === 'SIGKILL') await delay(500);
      assert.ok(!(await execute('ps', ['-eww', '-o', 'args'])).stdout.includes(folder));
      assert.notEqual(await readFile(join(home, 'seen'), 'utf8'), 'mine');
      assert.equal(await readFile(join(home, '.kube/config'), 'utf8'), 'mine');
    });
});
