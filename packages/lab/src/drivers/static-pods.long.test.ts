import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, readFile, rename, rm, stat, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import type { Pod } from '@kubelab/api';
import { yaml } from '@kubelab/api/yaml';
import { KUBERNETES_MINOR, must } from '@kubelab/component-base';
import { ETCD_VERSION } from '@kubelab/etcd-lite';
import { hostedBy } from '../core/control-plane-pods.ts';
import { findMember, type LabPlan } from '../core/plan.ts';
import { LabFolder } from '../folder/folder.ts';
import { ensurePki } from '../folder/pki.ts';
import { ImageStore } from '../images/store.ts';
import { run } from '../run.ts';
import { testPlan } from '../testing/plans.ts';
import { addMountPoints, placeManifest } from './docker/static-pods.ts';
import { podFiles } from './pod-files.ts';
import {
  editedManifest,
  moveManifestAway,
  nodeConfigFolder,
  placePodFiles,
  withoutManifests,
} from './static-pods.ts';

const KUBEADM = testPlan({ driver: 'docker', controlPlanePods: true });
const member = (name: string) => must(findMember(KUBEADM, name));

async function labOf(t: TestContext, plan: LabPlan) {
  const home = await mkdtemp(join(tmpdir(), 'kubelab-test-'));
  t.after(() => rm(home, { recursive: true }));
  const lab = { folder: new LabFolder('lab', home), plan };
  const path = (file: string) => join(nodeConfigFolder(lab, 'node-1'), file);
  const startAll = async () => {
    for (const each of hostedBy(plan, 'node-1')) await placeManifest(lab, each);
  };
  return { lab, path, startAll, read: (file: string) => readFile(path(file), 'utf8') };
}

test('a manifest is regenerated unless the user has edited it, and deleting the edited copy undoes the edit', async (t) => {
  const file = 'etcd.yaml';
  const { lab, path, read } = await labOf(t, KUBEADM);
  const told = t.mock.method(process.stderr, 'write', () => true);
  const start = async (manifest: string) => {
    await placePodFiles(lab, member('etcd-1'), { manifest });
    return read(`manifests/${file}`);
  };
  assert.deepEqual([await start('lab'), await start('newer lab')], ['lab', 'newer lab']);
  assert.equal(await editedManifest(lab, member('etcd-1')), undefined);
  await writeFile(path(`manifests/${file}`), 'user');
  assert.equal(await editedManifest(lab, member('etcd-1')), `/etc/kubernetes/manifests/${file}`);
  assert.equal(await start('newer lab'), 'user');
  await moveManifestAway(lab, member('etcd-1'));
  assert.deepEqual(await readdir(path('manifests')), []);
  assert.equal(told.mock.callCount(), 0);
  assert.equal(await start('newest lab'), 'user');
  assert.match(String(told.mock.calls[0]?.arguments[0]), /etcd-1 has a modified manifest/);
  await rm(path(`manifests/${file}`));
  assert.equal(await start('newest lab'), 'newest lab');
  // Simulate a reset, which restores a manifest that kubelab generated earlier.
  await writeFile(path(`manifests/${file}`), 'lab');
  assert.equal(await start('newest lab'), 'newest lab');
  await writeFile(path(file), "the user's backup");
  assert.deepEqual([await start('newest lab'), await read(file)], ['newest lab', "the user's backup"]);
});

test('mount points below /etc/kubernetes are created in advance, without changing a file or following a link', async (t) => {
  const { lab, path, read, startAll } = await labOf(t, KUBEADM);
  await ensurePki(lab);
  await startAll();
  const manifest = await read('manifests/etcd.yaml');
  await symlink(lab.folder.path, path('link'));
  const mount = (hostPath: string, containerPath: string) => ({ hostPath, containerPath, readOnly: true });
  const files = ['audit/policy.yaml', 'manifests/etcd.yaml', 'link/escaped', '../outside'];
  const mounts = [
    ...files.map((file) => mount(import.meta.filename, `/etc/kubernetes/${file}`)),
    mount(import.meta.dirname, '/etc/kubernetes/policies/'),
  ];

  await addMountPoints(lab, { ...member('node-1'), node: { mounts } });
  assert.deepEqual([await read('audit/policy.yaml'), await read('manifests/etcd.yaml')], ['', manifest]);
  assert.deepEqual(await readdir(path('policies')), []);
  assert.deepEqual([existsSync(path('link/escaped')), existsSync(path('../outside'))], [false, false]);
});

test("symlinks in a node's folder are not followed when pod files are written from the host", async (t) => {
  const { lab, path } = await labOf(t, KUBEADM);
  const outside = join(lab.folder.path, 'outside');
  for (const folder of [outside, path('')]) await mkdir(folder, { recursive: true });
  await symlink(outside, path('pki'));
  await symlink(join(outside, 'file'), path('admin.conf'));
  t.mock.method(process.stderr, 'write', () => true);
  const credentials = { 'admin.conf': 'text', 'pki/etcd/ca.crt': 'text' };
  await placePodFiles(lab, member('etcd-1'), { manifest: 'lab', credentials });
  await rm(path('manifests'), { recursive: true });
  await symlink(outside, path('manifests'));
  await writeFile(path('etcd.yaml'), 'moved away');
  await placePodFiles(lab, member('etcd-1'), { manifest: 'lab' });
  await assert.rejects(moveManifestAway(lab, member('etcd-1')), /manifests on the node is a symbolic link/);
  assert.deepEqual(await readdir(outside), []);
});

test("each pod's image is named after its component and version, and has a separate archive in the lab", async (t) => {
  const { lab, read, startAll } = await labOf(t, KUBEADM);
  await ensurePki(lab);
  await startAll();
  const archives = new Set<string>();
  for (const name of ['etcd', 'kube-apiserver', 'kube-controller-manager', 'kube-scheduler']) {
    const image = `registry.k8s.io/${name}:${name === 'etcd' ? `${ETCD_VERSION}-0` : `v1.${KUBERNETES_MINOR}.0`}-kubelab`;
    assert.ok((await read(`manifests/${name}.yaml`)).includes(`image: ${image}\n`), image);
    archives.add(must(await new ImageStore(lab.folder.images).find(image)).file);
  }
  assert.equal(archives.size, 4);
});

test("a new lab has kubeadm's files, and each static pod mounts the files that its flags reference", async (t) => {
  const { lab, path, read, startAll } = await labOf(t, KUBEADM);
  await ensurePki(lab);
  await startAll();
  for (const name of ['etcd', 'kube-apiserver', 'kube-controller-manager', 'kube-scheduler']) {
    const text = await read(`manifests/${name}.yaml`);
    assert.ok(text.startsWith('apiVersion: v1\nkind: Pod\n'), text);
    assert.ok(text.includes(`\n  containers:\n  - command:\n    - ${name}\n    - --`), text);
    const { command = [], volumeMounts = [] } = must((yaml().parse(text) as Pod).spec.containers[0]);
    const files = command.flatMap((word) => /=(\/etc\/.*)/.exec(word)?.[1] ?? []);
    assert.ok(files.length > 0);
    for (const file of files) {
      assert.ok(existsSync(path(file.replace('/etc/kubernetes/', ''))), file);
      assert.ok(
        volumeMounts.some(({ mountPath }) => file.startsWith(mountPath)),
        `${name} mounts ${file}`,
      );
    }
  }
  assert.match(await read('manifests/kube-apiserver.yaml'), /- --etcd-servers=https:\/\/127.0.0.1:2379\n/);
  assert.match(
    await read('manifests/etcd.yaml'),
    /path: \/var\/lib\/etcd\n.*DirectoryOrCreate\n +name: etcd-data/,
  );
  assert.match(await read('admin.conf'), /server: https:\/\/apiserver-1:6443\n/);
  assert.match(await read('admin.conf'), /current-context: kubernetes-admin@kubernetes\n/);
  for (const file of ['admin.conf', 'pki/ca.key', 'pki/etcd/healthcheck-client.key'])
    assert.equal((await stat(path(file))).mode & 0o777, 0o600, file);
});

test("admin certificates have kubeadm's groups, and serving certificates include the node name", async (t) => {
  const { lab, read, startAll } = await labOf(t, KUBEADM);
  await ensurePki(lab);
  await startAll();
  const subjectOf = (kubeconfig: string) => {
    const data = must(/client-certificate-data"?: "?([\w+/=]+)/.exec(kubeconfig)?.[1]);
    return new X509Certificate(Buffer.from(data, 'base64')).subject.split('\n').toSorted();
  };
  assert.deepEqual(subjectOf(await read('admin.conf')), ['CN=kubernetes-admin', 'O=kubeadm:cluster-admins']);
  assert.deepEqual(subjectOf(await read('super-admin.conf')), [
    'CN=kubernetes-super-admin',
    'O=system:masters',
  ]);
  // The lab's kubeconfig uses `system:masters`, so that kubelab's own commands still work after a user has
  // broken authorization.
  assert.deepEqual(subjectOf(await readFile(lab.folder.kubeconfig, 'utf8')), [
    'CN=kubernetes-admin',
    'O=system:masters',
  ]);
  for (const file of ['pki/apiserver.crt', 'pki/etcd/server.crt'])
    assert.equal(new X509Certificate(await read(file)).checkHost('node-1'), 'node-1', file);
});

test('starting a component copies renewed certificates to its node, but does not overwrite an edited kubeconfig', async (t) => {
  const { lab, path, read, startAll } = await labOf(t, KUBEADM);
  await ensurePki(lab);
  await startAll();
  await writeFile(path('scheduler.conf'), 'edited');
  const before = await read('pki/apiserver.crt');
  await rm(join(lab.folder.config('apiserver-1'), 'pki/apiserver.crt'));
  await ensurePki(lab);
  await startAll();
  assert.notEqual(await read('pki/apiserver.crt'), before);
  assert.equal(await read('scheduler.conf'), 'edited');
});

test('files that the user has removed stay missing after a reboot, but are restored when their component is started', async (t) => {
  const { lab, path, startAll } = await labOf(t, KUBEADM);
  const removed = async () => (await withoutManifests(lab)).map(({ name }) => name);
  const reboot = () => placeManifest(lab, member('apiserver-1'), { keepsFilesMissing: true });
  await ensurePki(lab);
  assert.deepEqual(await removed(), []);
  await reboot();
  await rm(path('pki/apiserver.key'));
  await reboot();
  assert.ok(!existsSync(path('pki/apiserver.key')));
  await startAll();
  assert.ok(existsSync(path('pki/apiserver.key')));

  await moveManifestAway(lab, member('etcd-1'));
  await rm(path('manifests/kube-scheduler.yaml'));
  assert.deepEqual(await removed(), ['scheduler-1']);
  await startAll();
  await rename(path('manifests/etcd.yaml'), path('etcd.yaml'));
  assert.deepEqual(await removed(), ['etcd-1']);
});

test('kubelab-specific flags are set by the wrapper program, and do not appear in the static pod manifest', async (t) => {
  const { lab } = await labOf(t, KUBEADM);
  await ensurePki(lab);
  const config = lab.folder.config('apiserver-1');
  const script =
    'console.log(process.argv0, process.env.KUBELAB_APISERVER_GRPC_PORT, ...process.argv.slice(1))';
  const { manifest } = await podFiles(lab, member('apiserver-1'), {
    paths: { config, data: '' },
    folders: [],
    node: process.execPath,
    command: (words, node) => [node, '-e', script, ...words],
  });
  assert.doesNotMatch(manifest, /grpc|member-logs/);
  const printed = await run([
    'env',
    `TMPDIR=${lab.folder.images}`,
    join(config, 'bin/kube-apiserver'),
    '--x=a b',
  ]);
  const links = (await readdir(config, { withFileTypes: true })).filter((entry) => entry.isSymbolicLink());
  assert.deepEqual(links, [], 'sshfs rejects absolute links in the folders that it shares');
  assert.equal(printed, `${lab.folder.images}${config}/kube-apiserver 6444 apiserver --x=a b\n`);
});

test('no manifest has a probe, because it would restart a component that the user has paused', async (t) => {
  const { lab, path, read, startAll } = await labOf(t, KUBEADM);
  await ensurePki(lab);
  await startAll();
  const files = await readdir(path('manifests'));
  assert.equal(files.length, 4);
  for (const file of files) assert.doesNotMatch(await read(`manifests/${file}`), /Probe:/);
});
