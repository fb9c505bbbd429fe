import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { onlyPrograms } from '../testing/programs.ts';
import { LABELS } from '../drivers/docker/objects.ts';
import { ContainerLab, parseStats } from './container-lab.ts';

/**
 * Creates a lab on a fake engine with containers in the given states. `calls` returns the docker commands
 * that changed something.
 */
function fakeLab(t: TestContext, states: Readonly<Record<string, string>>) {
  const folder = onlyPrograms(t, {
    docker:
      'case $1 in ps) echo id;; inspect) cat containers;; stats) echo "a0|50%|1KiB / 1GiB";; *) echo "$*" >>calls;; esac',
  });
  const lines = Object.entries(states).map(([member, Status], i) =>
    JSON.stringify([
      `a${i}`,
      { Status, Pid: 0, ExitCode: 0 },
      { [LABELS.member]: member },
      { net: {} },
      [],
      0,
    ]),
  );
  writeFileSync(join(folder, 'containers'), lines.join('\n'));
  const lab = new ContainerLab(folder);
  lab.own = () => Promise.resolve({ lab: 'lab', image: 'image', filter: [], memberLabel: LABELS.member });
  return { lab, calls: () => readFileSync(join(folder, 'calls'), 'utf8').trim().split('\n') };
}

test('ContainerLab reports state and resource usage only for containers that run a component or a node', async (t) => {
  const { lab } = fakeLab(t, { 'etcd-1': 'running', init: 'exited', 'apiserver-1': 'exited' });
  const { members } = await lab.status();
  assert.deepEqual(
    members.map(({ name, kind, state }) => `${name} ${kind} ${state}`),
    ['apiserver-1 apiserver down', 'etcd-1 etcd running'],
  );
  assert.deepEqual(await lab.usage(), [
    { members: [{ name: 'etcd-1', kind: 'etcd', index: 1 }], cpuNanoCores: 500_000_000, memoryBytes: 1024 },
  ]);
});

test("ContainerLab chooses the docker commands for kill, pause, resume and start from the container's state", async (t) => {
  const { lab, calls } = fakeLab(t, {
    'etcd-1': 'running',
    'etcd-2': 'paused',
    'etcd-3': 'restarting',
    'lb-1': 'exited',
  });
  for (const member of ['etcd-1', 'etcd-2', 'etcd-3', 'lb-1']) await lab.operate(member, 'kill');
  await lab.operate('etcd-1', 'pause');
  await lab.operate('etcd-2', 'resume');
  await lab.operate('lb-1', 'start');
  assert.deepEqual(calls(), [
    'kill a0',
    'unpause a1',
    'kill a1',
    'stop --time 0 a2',
    'pause a0',
    'unpause a1',
    'start a3',
  ]);
  await assert.rejects(lab.operate('lb-1', 'pause'), /lb-1 is not running/);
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
