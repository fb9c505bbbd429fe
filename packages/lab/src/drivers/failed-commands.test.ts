import assert from 'node:assert/strict';
import fs, { readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import type { LabFolder } from '../folder/folder.ts';
import { startTimeByPs } from '../processes/start-time.ts';
import { testPlan } from '../testing/plans.ts';
import { onlyPrograms } from '../testing/programs.ts';
import { DockerDriver } from './docker/driver.ts';
import { networkMtu } from './docker/network.ts';
import { imageInUse } from './docker/objects.ts';
import { engineKind } from './docker/probe.ts';
import { holdContainers } from './docker/saves.ts';
import { hostedProcesses } from './docker/static-pods.ts';
import { NetnsDriver } from './netns/driver.ts';
import { removeHostRules } from './netns/host-firewall.ts';

const plan = testPlan();
const fail = (message: string) => `echo '${message}' >&2; exit 1`;
const BROKEN = fail('Input/output error');

const cases: [title: string, program: string, call: () => Promise<unknown>, absent?: string][] = [
  ['a network', 'docker', () => networkMtu('a'), 'Error response from daemon: network a not found'],
  ["a lab's image", 'docker', () => imageInUse(plan), 'Error: No such object: lab-images-1'],
  ['static pods', 'docker', () => hostedProcesses('a', ['etcd-1']), 'Container a is not running'],
  ['the kind of engine', 'docker', engineKind],
  [
    'nftables rules',
    'nft',
    () => removeHostRules(plan),
    'Error: Could not process rule: No such file or directory',
  ],
  [
    'iptables rules',
    'iptables',
    () => removeHostRules(plan),
    'iptables: No chain/target/match by that name.',
  ],
  ['a process', 'ps', () => startTimeByPs(process.pid)],
];

for (const [title, program, call, absent] of cases) {
  test(`${title}: a failure is reported`, async (t) => {
    onlyPrograms(t, { [program]: BROKEN });
    await assert.rejects(call, /Input\/output error/);
  });
  if (absent === undefined) continue;
  test(`${title}: absence is not an error`, async (t) => {
    onlyPrograms(t, { [program]: fail(absent) });
    await assert.doesNotReject(call);
  });
}

test('if a controller cannot be killed, the others are started again', async (t) => {
  const path = onlyPrograms(t, { docker: `echo "$*" >>calls; if [ "$*" = 'kill b' ]; then ${BROKEN}; fi` });
  await assert.rejects(holdContainers(['a', 'b'], false), /Input\/output error/);
  assert.match(readFileSync(join(path, 'calls'), 'utf8'), /start a/);
});

test("another lab's namespaces are kept if their processes cannot be listed", async (t) => {
  const path = onlyPrograms(t, {
    ip: `echo "$*" >>calls; case "$*" in *pids*) ${BROKEN};; *) echo '[{"ifindex":1,"link_index":2}]';; esac`,
  });
  await assert.rejects(
    new NetnsDriver().prepare({ folder: { path } as LabFolder, plan }),
    /Input\/output error/,
  );
  assert.doesNotMatch(readFileSync(join(path, 'calls'), 'utf8'), /delete/);
});

/**
 * Simulates an engine with the objects of two labs named "lab", which are stored in the folders `own` and
 * `other`.
 */
function twoLabs(t: TestContext) {
  const path = onlyPrograms(t, {
    docker: `case "$*" in inspect*|*kubelab.helper=*) ;; ps*|*' ls '*) cat objects;; *) echo "$*" >>removed;; esac`,
  });
  writeFileSync(
    join(path, 'objects'),
    ['own', 'other'].map((id) => `${id}\tlab\t${path}/${id}\t${id}\n`).join(''),
  );
  writeFileSync(join(path, 'removed'), '');
  const folder = { name: 'lab', path: join(path, 'own') } as LabFolder;
  return {
    other: join(path, 'other'),
    down: () => new DockerDriver().destroy({ folder, plan }, { images: false }),
    removed: () => [...new Set(readFileSync(join(path, 'removed'), 'utf8').match(/own|other/g))],
  };
}

test('down removes a Docker lab of the same name whose folder was deleted', async (t) => {
  const { down, removed } = twoLabs(t);
  await down();
  assert.deepEqual(removed(), ['own', 'other']);
});

test('down keeps a Docker lab of the same name whose folder is unreadable', async (t) => {
  const { other, down, removed } = twoLabs(t);
  // The error is injected, because permissions do not apply to root.
  const { statSync } = fs;
  const stat = t.mock.method(fs, 'statSync', (path: string, options?: fs.StatSyncOptions) => {
    if (path.startsWith(other)) throw Object.assign(new Error('permission denied'), { code: 'EACCES' });
    return statSync(path, options);
  });
  syncBuiltinESMExports();
  t.after(() => {
    stat.mock.restore();
    syncBuiltinESMExports();
  });
  await down();
  assert.deepEqual(removed(), ['own']);
});

test("down removes nothing if reading the other lab's folder fails in another way", async (t) => {
  const { other, down, removed } = twoLabs(t);
  symlinkSync(other, other);
  await assert.rejects(down, { code: 'ELOOP' });
  assert.deepEqual(removed(), []);
});
