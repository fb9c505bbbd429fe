import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { removeTree } from '@kubelab/component-base/remove-tree';
import { hostedLog } from './drivers/docker/released-hosted.ts';
import { placePodFiles } from './drivers/static-pods.ts';
import * as released from './released-paths.ts';
import { testPlan } from './testing/plans.ts';

const skip = process.platform !== 'linux' && 'needs Linux';

function setUp(t: TestContext) {
  const home = mkdtempSync(join(tmpdir(), 'kubelab-released-'));
  t.after(() => removeTree(home));
  const plan = testPlan({ driver: 'netns', runtime: 'containerd' });
  const [etcd] = released.membersOf(plan, 'etcd');
  assert.ok(etcd);
  return {
    home,
    lab: { plan, folder: new released.LabFolder('a', home) },
    member: { ...etcd, host: 'node-1' },
  };
}

function write(path: string, text: string): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
}

test('hostOf takes the number of control plane nodes', () => {
  assert.deepEqual(
    [0, 2, 3].map((count) => released.hostOf('etcd', 3, count)),
    [undefined, 'node-1', 'node-3'],
  );
});

test('dashboardFlags returns the flags by name', (t) => {
  const { lab, member } = setUp(t);
  const dashboard = { ...member, ports: { http: 1, control: 2 } };
  const control = 'https://127.0.0.1:2';
  assert.equal(released.controlUrl(lab.plan, dashboard), control);
  assert.partialDeepStrictEqual(released.dashboardFlags(lab.plan, dashboard, '/a=b'), {
    listen: '127.0.0.1:1',
    'client-key': '/a=b/pki/dashboard.key',
    control,
  });
});

test('manifestToPlace replaces a generated manifest, and keeps an edited one', async (t) => {
  const { lab, member } = setUp(t);
  await placePodFiles(lab, member, { manifest: 'generated' });
  assert.equal(await released.manifestToPlace(lab, member, {}), '{}\n');
  await released.moveManifestAway(lab, member);
  await released.writeManifest(lab, member, 'edited');
  assert.deepEqual(readdirSync(released.nodeConfigFolder(lab, member.host)), ['manifests']);
  assert.equal(await released.manifestToPlace(lab, member, {}), 'edited');
});

test("hostedLog and newestLog return commands that print a pod's log", { skip }, async (t) => {
  const { lab, member } = setUp(t);
  const pod = `${released.manifestName(lab.plan, member)}-node-1`;
  const file = join(lab.folder.data(member.host), `log/pods/kube-system_${pod}_uid/etcd/0.log`);
  write(file, 'time stdout F ready\n');
  assert.match(await released.run(released.hostedLog(lab, member, [], false)), /^ready/);
  assert.match(await released.run(['sh', '-c', released.newestLog(file, false)]), /^ready/);
  assert.match(hostedLog('n', 'p', true, false).join(' '), /^docker exec n sh -c tail .*kube-system_p_/);
  assert.match(hostedLog('n', 'p', false, true).join(' '), /logs --follow .*name=_p_kube-system_/);
});

test('restoreFiles undoes the changes that changedVolumes finds', { skip }, async (t) => {
  const { home } = setUp(t);
  const place = { name: 'shared', path: join(home, 'volumes'), via: [] };
  for (const volume of ['pvc-a', 'pvc-b']) write(join(place.path, volume, 'file'), 'saved');
  const digests = await released.saveFiles([place], home);
  for (const volume of ['pvc-b', 'pvc-c']) write(join(place.path, volume, 'file'), 'changed');
  const changed = { place, handles: ['pvc-b', 'pvc-c'], saved: ['pvc-b'] };
  assert.deepEqual(await released.changedVolumes([place], digests), [changed]);
  await released.restoreFiles(changed, home);
  assert.deepEqual(readdirSync(place.path), ['pvc-a', 'pvc-b']);
  assert.equal(readFileSync(join(place.path, 'pvc-b/file'), 'utf8'), 'saved');
});
