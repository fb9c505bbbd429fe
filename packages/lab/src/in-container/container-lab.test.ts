import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import type { LabPlan } from '../core/plan.ts';
import { LABELS } from '../drivers/docker/objects.ts';
import { withoutManifests } from '../drivers/static-pods.ts';
import type { Operation } from '../fault-log.ts';
import { LabFolder } from '../folder/folder.ts';
import { openFolder, requireMember } from '../open.ts';
import { operate } from '../operate.ts';
import { labSite } from '../saves/lab-site.ts';
import { testPlan } from '../testing/plans.ts';
import { onlyPrograms } from '../testing/programs.ts';
import { ContainerLab, parseStats } from './container-lab.ts';

const PLAN = testPlan({ driver: 'docker', etcd: 3 });

/**
 * Stores a lab as a command does, and opens it as the image server does. Its containers run, except for those
 * in `states`. `calls` returns the docker commands that changed something.
 */
async function fakeLab(t: TestContext, states: Readonly<Record<string, string>>, plan: LabPlan = PLAN) {
  const home = onlyPrograms(t, {
    docker: `case $1$3 in ps*) echo name;; inspect*) cat containers;; stats*) echo "e1|50%|1KiB / 1GiB";;
      execps) ;; *) echo "$*" >>calls;; esac`,
  });
  const lines = plan.members
    .filter(({ host }) => host === undefined)
    .map(({ name }) => {
      const state = { Status: states[name] ?? 'running', Pid: 0, ExitCode: 0 };
      return JSON.stringify([name.replace('etcd-', 'e'), name, state, 0, { [LABELS.member]: name }, [], {}]);
    });
  writeFileSync(join(home, 'containers'), lines.join('\n'));
  const folder = new LabFolder(plan.name, home);
  await folder.create({ version: 1, plan, down: [] });

  const access = new ContainerLab(folder.images);
  access.own = () => Promise.resolve({ image: 'image', filter: [] });
  const act = async (member: string, operation: Operation) =>
    operate(await access.open(), [requireMember(plan, member)], operation);
  return { folder, access, act, calls: () => readFileSync(join(home, 'calls'), 'utf8').trim().split('\n') };
}

test('the image server has the plan and the status that a command has, but no password', async (t) => {
  const registries = { httpsProxy: 'http://ada:secret@proxy' };
  const { folder, access } = await fakeLab(t, { 'apiserver-1': 'exited' }, { ...PLAN, registries });
  const [inside, outside] = [await access.open(), await openFolder(folder)];

  assert.deepEqual(inside.plan.members, outside.plan.members);
  assert.deepEqual(await inside.driver.status(inside), await outside.driver.status(outside));
  assert.equal((await inside.driver.status(inside)).get('apiserver-1')?.state, 'down');
  assert.doesNotMatch(JSON.stringify(inside.plan), /secret/);
  assert.deepEqual(await access.usage(inside), [
    { members: [requireMember(inside.plan, 'etcd-1')], cpuNanoCores: 500_000_000, memoryBytes: 1024 },
  ]);
});

test("its docker commands follow from the container's state, and commands see what it has stopped", async (t) => {
  const { folder, act, calls } = await fakeLab(t, {
    'etcd-2': 'paused',
    'etcd-3': 'restarting',
    'lb-1': 'exited',
  });

  for (const member of ['etcd-1', 'etcd-2', 'etcd-3', 'lb-1']) await act(member, 'kill');
  await act('etcd-1', 'pause');
  await act('etcd-2', 'resume');
  await act('lb-1', 'start');
  assert.deepEqual(calls(), [
    'kill e1',
    'unpause e2',
    'kill e2',
    'stop --time 0 e3',
    'pause e1',
    'unpause e2',
    'start lb-1',
  ]);
  await assert.rejects(act('lb-1', 'pause'), /lb-1 is not running/);
  assert.deepEqual((await folder.read())?.down, ['etcd-1', 'etcd-2', 'etcd-3']);
});

test('it starts a node that a command has killed, without the files that only commands have', async (t) => {
  const { folder, access, calls } = await fakeLab(t, { 'node-1': 'exited' });
  await folder.update((state) => ({ ...state, down: ['node-1'] }));

  assert.deepEqual(await labSite(await access.open()).revive(), [{ name: 'node-1', wasDown: true }]);
  assert.deepEqual(calls(), ['start node-1']);
  assert.deepEqual((await folder.read())?.down, []);
});

test('a static pod that it has killed does not count as one whose manifest the user has removed', async (t) => {
  const { folder, act, calls } = await fakeLab(t, {}, testPlan({ driver: 'docker', controlPlanePods: true }));
  const records = join(folder.data('node-1'), 'generated/manifests');
  mkdirSync(records, { recursive: true });
  writeFileSync(join(records, 'kube-scheduler.yaml.sha256'), '');
  const removed = async () => (await withoutManifests(await openFolder(folder))).map(({ name }) => name);
  assert.deepEqual(await removed(), ['scheduler-1']);

  await act('scheduler-1', 'kill');
  assert.match(calls().join(), /^exec \S+-node-1 .* manifests\/kube-scheduler.yaml kube-scheduler.yaml/);
  assert.deepEqual(await removed(), []);
});

test("parses the engine's container statistics in all units", () => {
  const found = parseStats('3f4e01|12.50%|59.4MiB / 7.6GiB\n77aa02|0.00%|512KiB / 1GiB\n\n--|--|--\n');
  assert.deepEqual(
    [...found],
    [
      ['3f4e01', { cpuNanoCores: 125_000_000, memoryBytes: 62_285_414 }],
      ['77aa02', { cpuNanoCores: 0, memoryBytes: 524_288 }],
    ],
  );
});
