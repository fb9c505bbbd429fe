import assert from 'node:assert/strict';
import { test } from 'node:test';
import { KIND_HEADER, KindCaller } from '../support/kind.ts';
import { ownName } from '../support/lab.ts';

/**
 * Checks that a new cluster immediately has the objects that scripts for kind expect, and none of kubelab's
 * extra objects.
 */
async function checkObjects(caller: KindCaller, name: string): Promise<void> {
  const lines = async (line: string) =>
    (await caller.output(`k() { kubectl -n kube-system "$@"; }; ${line}`)).split('\n').slice(0, -1);
  // The calls below use the same label selectors that e2e-framework uses to wait for pods.
  const ready = (selector: string) => lines(`k wait --timeout 0 --for condition=Ready pod -l '${selector}'`);
  assert.equal(
    (await ready('component in (etcd,kube-apiserver,kube-controller-manager,kube-scheduler)')).length,
    4,
  );
  assert.equal((await ready('k8s-app in (kindnet,kube-dns,kube-proxy)')).length, 8);
  assert.deepEqual(
    await lines(`k get cm kubeadm-config -o yaml | grep -o 'podSubnet.*'; kubectl -n kube-public get cm cluster-info -o name
      kubectl get node ${name}-worker -o jsonpath='{.spec.providerID}{"\\n"}'
      kubectl get nodes -l node-role.kubernetes.io/worker -o name; kubectl get storageclass,ingressclass,crd -o name
      kubectl api-resources --api-group metrics.k8s.io -o name`),
    [
      'podSubnet: 10.244.0.0/16',
      'configmap/cluster-info',
      `kind://docker/${name}/${name}-worker`,
      'storageclass.storage.k8s.io/standard',
    ],
  );
  const events =
    await lines(`k set image deploy/coredns coredns=other:1; k rollout status --timeout 1m deploy/coredns
    k get events --field-selector reason=EditHasNoEffect -o jsonpath='{.items[*].message}{"\\n"}'`);
  assert.match(events.at(-1) ?? '', /^The change to image of container coredns has no effect/);
}

test('a script that calls kind creates, uses and deletes a cluster', { timeout: 300_000 }, async () => {
  await using caller = new KindCaller('hollow');
  const name = ownName('1.36-with-a-name-longer-than-that-of-a-lab');
  const env = { KIND_CLUSTER_NAME: name };
  const anyVersion = { ...env, KUBELAB_ANY_VERSION: '1' };
  await caller.output('kubelab kind --install bin');
  for (const command of ['build node-image', 'create cluster -q --image kindest/node:v1.30.0']) {
    const { code, stderr } = await caller.run(`kind ${command}`, { env });
    assert.equal(code, 1);
    assert.match(stderr, /^ERROR: .* runs only its own Kubernetes.*\nHint: set KUBELAB_ANY_VERSION=1/m);
  }

  const built = await caller.run('kind build node-image v1.36.1 --image x --type release', {
    env: anyVersion,
  });
  assert.deepEqual([built.code, built.stdout], [0, '']);
  assert.match(built.stderr, /^WARNING: no node image is built/m);

  const input = `${KIND_HEADER}nodes: [{role: control-plane}, {role: worker}, {role: worker}]`;
  const created = await caller.run('kind create cluster --config - --image kindest/node:v1.30.0', {
    env: anyVersion,
    input,
  });
  assert.deepEqual([created.code, created.stdout], [0, ''], created.stderr);
  assert.match(created.stderr, /^Using Kubernetes .* KUBELAB_ANY_VERSION is set/m);

  const nodes = ['control-plane', 'worker', 'worker2'].map((role) => `${name}-${role}\n`).join('');
  assert.equal(await caller.output('kind get clusters; kind get nodes', { env }), `${name}\n${nodes}`);
  assert.equal(
    await caller.output('kubectl config current-context; kubectl get nodes -o name | cut -d / -f 2'),
    `kind-${name}\n${nodes}`,
  );
  assert.equal(
    await caller.output(`kubectl auth whoami -o jsonpath='{.status.userInfo.groups[*]}'`),
    'kubeadm:cluster-admins system:authenticated',
  );
  await checkObjects(caller, name);
  assert.deepEqual(await caller.run('kind create cluster', { env }), {
    code: 1,
    stdout: '',
    stderr: `ERROR: failed to create cluster: node(s) already exist for a cluster with the name "${name}"\n`,
  });

  assert.deepEqual(await caller.run('kind -q delete clusters --all'), { code: 0, stdout: '', stderr: '' });
  assert.deepEqual(await caller.run('kind get clusters; kubectl config get-contexts -o name; ls labs'), {
    code: 0,
    stdout: '',
    stderr: 'No kind clusters found.\n',
  });
});

test('kubeadm patches take effect, and ignored keys are reported even with -q', {
  timeout: 300_000,
}, async () => {
  await using caller = new KindCaller('hollow');
  await caller.output('kubelab kind --install bin');
  const patch =
    '{kind: ClusterConfiguration, imageRepository: r.test, networking: {serviceSubnet: 10.50.0.0/16}}';
  const created = await caller.run('kind -q create cluster --config -', {
    env: { KIND_CLUSTER_NAME: ownName('patched') },
    input: `${KIND_HEADER}networking: {kubeProxyMode: none}\nkubeadmConfigPatches: ['${patch}']`,
  });
  assert.equal(created.code, 0, created.stderr);
  assert.match(created.stderr, /^WARNING: .*imageRepository of ClusterConfiguration is ignored.*\n$/);
  assert.equal(
    await caller.output('kubectl get service kubernetes -o jsonpath={.spec.clusterIP}'),
    '10.50.0.1',
  );
});
