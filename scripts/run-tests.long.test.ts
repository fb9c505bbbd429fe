/** Runs a copy of the test runner in a repository that has only a few tiny test files. */
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { type TestContext, test } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { commandOf } from '../tests/support/traces.ts';
import { ROOT } from './test-runner/lanes.ts';
import type { SavedResult } from './test-runner/saved-results.ts';

const COPIED = [
  'scripts/run-tests.ts',
  'scripts/test-runner',
  'tests/support/if-killed.ts',
  'packages/component-base/src/testing/internal-errors.ts',
];

/**
 * Each file logs its start and end. It waits or fails while `.cache/hold-NAME` or `.cache/fail-NAME` exists.
 */
const fixture = (name: string) => `
  import { appendFileSync, existsSync } from 'node:fs';
  import { test } from 'node:test';
  import { setTimeout as delay } from 'node:timers/promises';
  test('works', async () => {
    appendFileSync('.cache/log', '+${name} ');
    do await delay(100); while (existsSync('.cache/hold-${name}') && process.uptime() < 90);
    appendFileSync('.cache/log', '-${name} ');
    if (existsSync('.cache/fail-${name}')) throw new Error('broken');
  });`;

/** `files` maps the name of each test file to extra code for it. */
function repository(t: TestContext, files: Readonly<Record<string, string>>) {
  const root = mkdtempSync(join(tmpdir(), 'kubelab-runner-'));
  t.after(() => rmSync(root, { recursive: true }));
  const read = (path: string) => readFileSync(join(root, path), 'utf8');
  const write = (path: string, content = '') => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), content, { mode: 0o755 });
  };

  for (const path of COPIED) cpSync(join(ROOT, path), join(root, path), { recursive: true });
  symlinkSync(join(ROOT, 'node_modules'), join(root, 'node_modules'));
  write('package.json', '{ "type": "module" }');
  write('.gitignore', '.cache');
  for (const [name, code] of Object.entries(files)) write(`tests/${name}.e2e.test.ts`, code + fixture(name));
  const script =
    'git init -q && git add . && git -c user.name=test -c user.email=test@localhost commit -qm test';
  execFileSync('sh', ['-c', script], { cwd: root });

  function start(...args: string[]) {
    write('.cache/log');
    const env = { ...process.env, NODE_TEST_CONTEXT: undefined, CI: undefined };
    const child = spawn(process.execPath, ['scripts/run-tests.ts', 'e2e', ...args], {
      cwd: root,
      env,
      detached: true,
      timeout: 90_000,
      killSignal: 'SIGKILL',
    });
    const ended = Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')]).then(
      ([stdout, stderr, [code]]) => ({ code, output: stdout + stderr, log: read('.cache/log').trim() }),
    );
    return { pid: Number(child.pid), ended };
  }

  return {
    read,
    has: (path: string) => existsSync(join(root, path)),
    write,
    start,
    run: (...args: string[]) => start(...args).ended,
    remove: (path: string) => rmSync(join(root, path)),
    saved: (name: string) =>
      JSON.parse(read(`.cache/test-results/e2e/tests/${name}.e2e.test.ts.json`)) as SavedResult,
  };
}

/** If the file is held, it registers a lab as `TestLab` does, and starts a process that ignores signals. */
const WITH_LAB = `
  import { spawn } from 'node:child_process';
  import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
  import { removeLabsIfKilled } from './support/if-killed.ts';
  if (existsSync('.cache/hold-b')) {
    removeLabsIfKilled(process.cwd() + '/.cache/home');
    mkdirSync('.cache/home/lab', { recursive: true });
    writeFileSync('.cache/home/lab/lab.json', '');
    const child = spawn('sh', ['-c', 'trap "" INT TERM; exec sleep 100'], { stdio: 'ignore' });
    child.unref();
    writeFileSync('.cache/child', String(child.pid));
  }`;

for (const [signal, target] of [
  ['SIGKILL', 'runner'],
  ['SIGKILL', 'process group'],
  ['SIGINT', 'process group'],
  ['SIGTERM', 'runner'],
] as const)
  test(`after ${signal} to the ${target}, the lab is removed, and --resume runs only the unfinished files`, async (t) => {
    const repo = repository(t, { a: `test('other', { skip: 'needs a tool' });`, b: WITH_LAB, c: '' });
    repo.write('kubelab', '#!/bin/sh\necho "$@" >>.cache/kubelab-calls');
    repo.write('.cache/hold-b');
    const first = repo.start('--jobs=1');
    await eventually('b has started', () => repo.read('.cache/log').includes('+b'), 60_000);
    process.kill(target === 'runner' ? first.pid : -first.pid, signal);
    const interrupted = await first.ended;
    assert.notEqual(interrupted.code, 0);
    if (signal !== 'SIGKILL') assert.match(interrupted.output, /^failed .*interrupted .* --resume/m);
    assert.deepEqual(repo.saved('a').skips, ['tests/a.e2e.test.ts: other: needs a tool']);
    const isClean = () => !repo.has('.cache/home') && commandOf(repo.read('.cache/child')) === '';
    if (signal === 'SIGKILL') await eventually('the watchdog has cleaned up', isClean, 60_000);
    assert.ok(isClean());

    repo.remove('.cache/hold-b');
    const { code, output, log } = await repo.run('--jobs=1', '--resume');
    assert.equal(log, '+b -b +c -c');
    assert.match(output, /^skipped .* needs a tool\n3 passed, 0 failed, 1 skipped$/m);
    assert.equal(code, 0);
    assert.equal(repo.read('.cache/kubelab-calls'), 'down --name lab\n');
  });

test('a file fails if its lab cannot be removed, and the folder is kept', async (t) => {
  const repo = repository(t, { b: `${WITH_LAB} rmSync('.cache/hold-b');` });
  repo.write('kubelab', '#!/bin/sh\necho busy >&2; exit 1');
  repo.write('.cache/hold-b');

  const { code, output } = await repo.run();
  assert.match(output, /^failed {3}tests\/b.e2e.test.ts: could not remove .*home: busy$/m);
  assert.deepEqual([code, repo.has('.cache/home/lab')], [1, true]);
});

test('--failed repeats the failed files, and a pass at the same commit is flaky', async (t) => {
  const repo = repository(t, { a: '', b: '' });
  assert.equal((await repo.run('--failed')).code, 2);
  repo.write('.cache/fail-b');
  await repo.run();
  repo.remove('.cache/fail-b');

  const resumed = await repo.run('--resume');
  assert.deepEqual([resumed.code, resumed.log], [1, '']);
  assert.match(
    resumed.output,
    /^failed {3}tests\/b.e2e.test.ts: works: broken\n1 passed, 1 failed, 0 skipped$/m,
  );

  const retried = await repo.run('--failed');
  assert.deepEqual([retried.code, retried.log], [0, '+b -b']);
  assert.match(retried.output, /^flaky {4}tests\/b.e2e.test.ts: works: broken$/m);
  assert.match((await repo.run('--resume')).output, /^2 passed, 0 failed, 0 skipped, 1 flaky$/m);
});

test('after an edit, a pass is not flaky, and --resume ignores the older results', async (t) => {
  const repo = repository(t, { a: '', b: 'process.kill(process.pid, "SIGKILL");' });
  await repo.run();
  assert.equal(repo.saved('b').result, 'failed');

  repo.write('tests/b.e2e.test.ts', fixture('b'));
  await repo.run('--failed');
  assert.equal(repo.saved('b').result, 'passed');
  assert.match(repo.saved('b').commit ?? '', new RegExp(`^${repo.saved('a').commit}\\+\\w{8}$`));

  // A part of a file is not a result.
  await repo.run('--case=nothing');
  const { log, output } = await repo.run('--resume');
  assert.equal(log, '+a -a');
  assert.match(output, /^2 passed, 0 failed, 0 skipped$/m);
});

test('files that need the engine take turns, and one that needs the machine runs alone', async (t) => {
  const [engine, machine] = ['// needs: engine', '// needs: machine'];
  const repo = repository(t, { a: machine, b: engine, c: engine, d: '' });
  const { log } = await repo.run('--jobs=4');
  assert.match(log, /-b .*\+c .* \+a -a$/);

  assert.equal((await repo.run('--jobs=1', '--shard=2/2')).log, '+b -b +d -d');
  assert.equal((await repo.run('--shard=3/2')).code, 2);
});
