import assert from 'node:assert/strict';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { attempt, silentLogger, startMember } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import { askSupervisor, LabFolder, type SupervisorRequest } from '@kubelab/lab';
import { testPlan } from '@kubelab/lab/testing';
import { supervisor } from './member.ts';

/** Supervises a lab in a temporary home folder. Its only member is a program that sleeps. */
async function supervise(t: TestContext) {
  const home = await mkdtemp(join(tmpdir(), 'kubelab-supervisor-'));
  const folder = new LabFolder('lab', home);
  const etcd = join(home, 'etcd');
  await writeFile(etcd, '#!/bin/sh\nexec sleep 60\n', { mode: 0o755 });
  await mkdir(dirname(folder.log('etcd-1')), { recursive: true });
  const plan = testPlan({ driver: 'hollow' });
  const members = plan.members.filter(({ kind }) => kind === 'etcd');
  await folder.write({ version: 1, plan: { ...plan, members, upstream: { etcd } }, down: [] });
  const running = await startMember(supervisor, ['--name=lab'], {
    log: silentLogger,
    env: { KUBELAB_HOME: home },
  });
  t.after(() => running.stop().then(() => rm(home, { recursive: true })));
  const ask = async (request: SupervisorRequest) => {
    const reply = await askSupervisor(folder.socket, request);
    return reply?.ok === true ? reply.processes[0] : undefined;
  };
  return { running, ask, folder };
}

test('two supervisors in one process each control only their own components, and stop independently', async (t) => {
  const [a, b] = [await supervise(t), await supervise(t)];
  assert.equal((await a.ask({ op: 'kill', member: 'etcd-1' }))?.state, 'down');
  assert.equal((await b.ask({ op: 'status' }))?.state, 'running');

  assert.equal((await a.ask({ op: 'start', member: 'etcd-1' }))?.state, 'running');
  assert.equal((await a.ask({ op: 'shutdown' }))?.state, 'down');
  await eventually('the end of the first', async () => (await a.ask({ op: 'status' })) === undefined);
  const pid = (await b.ask({ op: 'status' }))?.pid;
  assert.ok(pid !== undefined && process.kill(pid, 0));

  await b.running.stop();
  assert.throws(() => process.kill(pid, 0), /ESRCH/);
});

test("the members end when the lab's folder is deleted", async (t) => {
  const { ask, folder } = await supervise(t);
  const pid = (await ask({ op: 'status' }))?.pid;
  assert.ok(pid !== undefined);
  await rm(folder.path, { recursive: true, maxRetries: 3 });
  await eventually('the member has exited', () => attempt(() => process.kill(pid, 0)) !== true, 30_000);
});
