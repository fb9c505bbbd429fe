import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { cp, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { after, beforeEach } from 'node:test';
import { longTest, test } from '@kubelab/component-base/testing';
import { LabFolder } from '@kubelab/lab';
import { adminKubeconfig, labPkiPlan } from '@kubelab/lab/folder';
import { type LabPlan, planLab } from '@kubelab/lab/plan';
import { SMALL_LAB, testAllocator } from '@kubelab/lab/testing';
import { ensureLabPki } from '@kubelab/pki';
import { requireSelectedLab } from './selected-lab.ts';

const root = await mkdtemp(join(tmpdir(), 'kubelab-selected-'));
after(() => rm(root, { recursive: true }));
Object.assign(process.env, { HOME: root, KUBELAB_HOME: join(root, 'labs') });
for (const name of ['KIND_CLUSTER_NAME', 'MINIKUBE_PROFILE']) delete process.env[name];
beforeEach(() => delete process.env.KUBECONFIG);

/** Creates the folder of a stopped lab, whose API port rejects every request. */
async function createLab(folder: LabFolder, fields: Partial<LabPlan> = {}, original?: LabFolder) {
  const server = createServer((socket) => socket.destroy()).unref();
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const allocator = { ...testAllocator(), apiPort: () => (server.address() as AddressInfo).port };
  const plan = { ...planLab({ ...SMALL_LAB, name: folder.name, driver: 'hollow' }, allocator), ...fields };

  await folder.create({ version: 1, plan, down: [] });
  if (original === undefined) await ensureLabPki(folder.path, labPkiPlan(plan), Date.now());
  else await cp(join(original.path, 'pki'), join(folder.path, 'pki'), { recursive: true });
  await writeFile(folder.kubeconfig, await adminKubeconfig({ folder, plan }));
  return folder;
}

const lab = await createLab(new LabFolder('lab'));
const scratch = await createLab(new LabFolder('scratch'));
const check = () => requireSelectedLab('lab', '--name lab');

function kubelab(line: string) {
  const launcher = resolve(import.meta.dirname, '../../../../kubelab');
  return spawnSync(launcher, line.split(' '), { encoding: 'utf8', cwd: root });
}

test('the default lab is accepted if kubectl uses it, no cluster, or a cluster that is not a lab', async () => {
  await check();

  process.env.KUBECONFIG = lab.kubeconfig;
  await check();

  process.env.KUBECONFIG = join(root, 'work');
  const work = {
    'current-context': 'work',
    contexts: [{ name: 'work', context: { cluster: 'work' } }],
    clusters: [{ name: 'work', cluster: { server: 'https://127.0.0.1:1' } }],
  };
  await writeFile(process.env.KUBECONFIG, JSON.stringify(work));
  await check();
});

test('the default lab is rejected if kubectl uses a restored copy of it, or a lab in another home', async () => {
  const copy = await createLab(new LabFolder('copy'), {}, lab);
  const elsewhere = await createLab(new LabFolder('lab', join(root, 'other')));
  for (const other of [scratch, copy, elsewhere]) {
    process.env.KUBECONFIG = other.kubeconfig;
    await assert.rejects(check(), { message: new RegExp(`is for the lab in ${other.path},`) });
  }

  process.env.KUBECONFIG = lab.kubeconfig;
  await check();
});

test('the current context in ~/.kube/config counts too, and a default lab that does not exist is no error', async (t) => {
  await mkdir(join(root, '.kube'));
  t.after(() => rm(join(root, '.kube'), { recursive: true }));
  await cp(scratch.kubeconfig, join(root, '.kube/config'));

  await assert.rejects(check(), /would change lab "lab"/);
  await requireSelectedLab('missing', '--name missing');
});

longTest('each destructive command fails without a name while kubectl uses another lab', async () => {
  await createLab(new LabFolder('kind-kind'), { kindCluster: 'kind' });
  await createLab(new LabFolder('minikube'), {
    storageProvisioner: 'k8s.io/minikube-hostpath',
    context: 'minikube',
  });
  await mkdir(join(root, 'bin'));
  await writeFile(join(root, 'bin/kubectl'), '#!/bin/sh\necho "$KUBECONFIG"\n', { mode: 0o755 });
  Object.assign(process.env, { KUBECONFIG: scratch.kubeconfig, PATH: `${root}/bin:${process.env.PATH}` });

  // After this call, the launcher can run kubectl without Node.js.
  assert.equal(kubelab('kubectl get pods').stdout, `${lab.kubeconfig}\n`);
  assert.equal(kubelab('kubectl --name lab delete pod a').stdout, `${lab.kubeconfig}\n`);
  for (const line of [
    'down',
    'reset',
    'remove node-1',
    'save one',
    'saves --delete one',
    'kubectl delete pod a',
    'kubectl drain node-1',
    'kubectl replace -f a',
    'kubectl apply --prune -f a',
    'helm uninstall web',
    'kind delete cluster',
    'minikube delete',
    'minikube node delete m02',
    'minikube kubectl -- delete pod a',
  ]) {
    const { status, stderr } = kubelab(line);
    assert.match(stderr, /current context is for the lab in .*scratch, but this command would change/, line);
    assert.notEqual(status, 0, line);
  }
});
