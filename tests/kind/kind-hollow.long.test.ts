import assert from 'node:assert/strict';
import { generateKeyPairSync, verify } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { KIND_HEADER, KindCaller } from '../support/kind.ts';
import { ownName } from '../support/lab.ts';

/** Tests kind clusters with hollow nodes, which do not use the machine's Docker engine. */
const TWO_NODES = `${KIND_HEADER}nodes: [{role: control-plane}, {role: worker}]`;

test("kubelab reset and restore keep kind's node names, but a restored backup is no longer a kind cluster", async () => {
  await using caller = new KindCaller('hollow');
  const name = ownName('saved');
  const nodes = `node/${name}-control-plane\nnode/${name}-worker\n`;
  const env = { KUBELAB_KIND_EXTRAS: 'ingress,load-balancer,metrics' };
  await caller.output(`kubelab kind create cluster -n ${name} --config -`, { input: TWO_NODES, env });
  assert.match(await caller.output('kubectl api-versions'), /^metrics\.k8s\.io/m);
  await caller.output(`kubectl -n kube-system delete ds/kube-proxy; kubelab start --name kind-${name}`);
  assert.equal(await caller.output('kubectl -n kube-system get ds -o name'), 'daemonset.apps/kindnet\n');
  await caller.output(
    `kubelab remove ${name}-control-plane --name kind-${name}; kubelab reset --name kind-${name}`,
  );
  await caller.output('kubectl -n kube-system rollout status --timeout 1m ds/kube-proxy');
  assert.equal(await caller.output('kubectl get nodes -o name'), nodes);

  await caller.output(`kubelab backup lab.tgz --name kind-${name}; kubelab down --name kind-${name}`);
  assert.equal(await caller.output('kubectl config get-contexts -o name'), '');
  await caller.output('kubelab restore lab.tgz; kubelab kind delete clusters --all');
  assert.equal(
    await caller.output(`kubelab kind get clusters; kubelab kubectl --name kind-${name} get nodes -o name`),
    nodes,
  );
  assert.match((await caller.run(`kubelab kind create cluster -n ${name}`)).stderr, /was not created by/);
});

test('a mounted sa.key signs the tokens of service accounts', async () => {
  await using caller = new KindCaller('hollow');
  const { privateKey, publicKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  await writeFile(join(caller.home, 'own.key'), privateKey.export({ type: 'pkcs1', format: 'pem' }));
  const input = `${KIND_HEADER}nodes: [{extraMounts: [{hostPath: own.key, containerPath: /etc/kubernetes/pki/sa.key}]}]`;
  await caller.output(`kubelab kind create cluster -n ${ownName('key')} --config -`, { input });

  const token = (await caller.output('kubectl create token default')).trim();
  const [header, payload, signature = ''] = token.split('.');
  assert.ok(
    verify('sha256', Buffer.from(`${header}.${payload}`), publicKey, Buffer.from(signature, 'base64url')),
  );
  const review = { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenReview', spec: { token } };
  const user = await caller.output('kubectl create -f - -o jsonpath={.status.user.username}', {
    input: JSON.stringify(review),
  });
  assert.equal(user, 'system:serviceaccount:default:default');
});

test('a cluster that fails to start is deleted, unless --retain is given', async () => {
  await using caller = new KindCaller('hollow');
  const create = `kubelab kind create cluster -n ${ownName('fails')} --config -`;
  const patch =
    '{kind: ClusterConfiguration, apiServer: {extraArgs: {enable-admission-plugins: NoSuchPlugin}}}';
  const input = `${KIND_HEADER}kubeadmConfigPatches: ["${patch}"]`;
  assert.equal((await caller.run(create, { input })).code, 1);
  assert.equal(await caller.output('kubelab kind get clusters'), '');
  assert.equal((await caller.run(`${create} --retain`, { input })).code, 1);
  assert.equal(await caller.output('kubelab kind get clusters'), `${ownName('fails')}\n`);
});
