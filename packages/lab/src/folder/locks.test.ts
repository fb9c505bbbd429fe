import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { awaitWork, takeCreationLock, takeWorkLock, withRemovalLock } from './locks.ts';

test('concurrent attempts to remove the same lab run one at a time, even if one of them fails', async () => {
  const folder = `/labs/${randomUUID()}`;
  const steps: string[] = [];
  const remove = async () => {
    steps.push('begin');
    await delay(30);
    if (steps.push('end') === 2) throw new Error('the first one fails');
  };
  await Promise.allSettled([1, 2, 3].map(() => withRemovalLock(folder, () => undefined, remove)));
  assert.deepEqual(steps, ['begin', 'end', 'begin', 'end', 'begin', 'end']);
});

test('a removal waits while another process holds the lock, and continues when that process is killed', async (t) => {
  const folder = `/labs/${randomUUID()}`;
  const script = `const { withRemovalLock } = await import(${JSON.stringify(import.meta.resolve('./locks.ts'))});
    await withRemovalLock('${folder}', () => {}, () => new Promise((end) => (console.log(), setTimeout(end, 60_000))));`;
  const other = spawn(process.execPath, ['--input-type=module', '-e', script]);
  t.after(() => other.kill());
  await once(other.stdout, 'data');
  const awaited: number[] = [];
  const onWait = (pid: number) => (awaited.push(pid), other.kill('SIGKILL'));
  await withRemovalLock(folder, onWait, () => Promise.resolve());
  assert.deepEqual(awaited, [other.pid]);
});

test('LOCK-1 only one of several concurrent commands creates a lab, and it can also take the removal lock', async () => {
  const folder = { name: 'x', path: `/labs/${randomUUID()}` };
  let exists = false;
  const create = async () => {
    await using _lock = await takeCreationLock(folder, () => undefined);
    if (exists) return 'exists';
    await withRemovalLock(
      folder.path,
      () => assert.fail('the removal waits'),
      () => delay(30),
    );
    exists = true;
    return 'created';
  };
  assert.deepEqual((await Promise.all([create(), create(), create()])).sort(), [
    'created',
    'exists',
    'exists',
  ]);
});

test('LOCK-1 creating a lab waits until a removal of the same lab has finished', async () => {
  const folder = { name: 'x', path: `/labs/${randomUUID()}` };
  const told = Promise.withResolvers<string>();
  const [creation] = await withRemovalLock(
    folder.path,
    () => undefined,
    async () => {
      const taking = takeCreationLock(folder, told.resolve);
      assert.match(await Promise.race([told.promise, taking.then(() => 'taken')]), /is removing lab "x"/);
      return [taking] as const;
    },
  );
  await using _lock = await creation;
});

test('LOCK-2 a command waits for a running reset, and says so', async () => {
  const lab = { name: 'x', path: `/labs/${randomUUID()}` };
  assert.equal(await awaitWork(lab, assert.fail), false);
  const reset = await takeWorkLock(lab, assert.fail, 'resetting');

  const told = Promise.withResolvers<string>();
  const waiting = awaitWork(lab, told.resolve);
  assert.equal(await told.promise, `Waiting for process ${process.pid}, which is resetting lab "x"`);
  assert.equal(await Promise.race([waiting, delay(400, 'waits')]), 'waits');

  await reset[Symbol.asyncDispose]();
  assert.equal(await waiting, true);
});
