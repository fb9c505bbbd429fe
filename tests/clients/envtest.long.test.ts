import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { after, suite, test, type TestContext } from 'node:test';
import {
  ConfigMap,
  CustomResourceDefinition,
  Deployment,
  Endpoints,
  isStatus,
  Namespace,
  Node,
  Pod,
  type ResourceType,
  ServiceAccount,
} from '@kubelab/api';
import type { KubeClient } from '@kubelab/client';
import { eventually, freePort } from '@kubelab/component-base/testing';
import { servingCertificate, startEnvtest } from '../support/envtest.ts';
import { execute, must, ROOT } from '../support/lab.ts';

const SETTLE_MS = 60_000;

const home = await mkdtemp(join(tmpdir(), "kubelab user's home "));
after(() => rm(home, { recursive: true, force: true }));
const bin = join(home, 'bin');
await mkdir(bin);
await writeFile(join(bin, 'kubectl'), '#!/bin/sh\necho "the kubectl of $1"\n', { mode: 0o755 });

const kubelabEnvtest = (...words: string[]) =>
  execute(`${ROOT}/kubelab`, ['envtest', ...words], {
    env: { XDG_CACHE_HOME: home, PATH: `${bin}:${process.env.PATH}` },
  });
const assetsFor = async (...words: string[]) =>
  must('kubelab envtest', await kubelabEnvtest(...words)).trimEnd();
const plain = await assetsFor();

/**
 * Starts a webhook server, and returns the configuration that envtest would write for it. The server denies
 * every request at `/refuse`. It redirects other paths, as Go's HTTP server does.
 */
async function refusingWebhook(t: TestContext) {
  const { cert, key } = await servingCertificate();
  const server = createServer({ cert, key }, (request, response) => {
    if (!request.url?.startsWith('/refuse?')) return void response.writeHead(301).end();
    void json(request).then((body) => {
      const { request: asked, ...review } = body as { request: { uid: string } };
      const answer = { uid: asked.uid, allowed: false, status: { message: 'not today' } };
      response.writeHead(200, { 'content-type': 'application/json' });
      return response.end(JSON.stringify({ ...review, response: answer }));
    });
  });
  const port = await freePort();
  await once(server.listen(port, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  // envtest adds a second leading slash to the path, and passes the server's own certificate as the CA.
  const clientConfig = { url: `https://127.0.0.1:${port}//refuse`, caBundle: btoa(cert) };
  const rules = [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['configmaps'] }];
  return {
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind: 'ValidatingWebhookConfiguration',
    metadata: { name: 'refuse' },
    webhooks: [
      {
        name: 'refuse.example.com',
        clientConfig,
        rules,
        sideEffects: 'None',
        admissionReviewVersions: ['v1'],
      },
    ],
  };
}

const Shop: ResourceType = {
  group: 'example.com',
  version: 'v1',
  apiVersion: 'example.com/v1',
  resource: 'shops',
  kind: 'Shop',
  namespaced: false,
};

/** Installs a CRD after startup and waits until it appears in discovery, as envtest does. */
async function defineAndMakeShop(admin: KubeClient) {
  const versions = [
    { name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } },
  ];
  await admin.create(CustomResourceDefinition, {
    metadata: { name: 'shops.example.com' },
    spec: { group: 'example.com', scope: 'Cluster', names: { kind: 'Shop', plural: 'shops' }, versions },
  });
  await eventually('shops are served', () => admin.raw('get', '/apis/example.com/v1'), SETTLE_MS);
  return admin.create(Shop, { metadata: { name: 'shop' } });
}

suite('kubelab envtest', { concurrency: true, timeout: 240_000 }, () => {
  test("two envtest control planes run independently, and support envtest's users, tokens and webhooks", async (t) => {
    const [one, other] = await Promise.all([
      startEnvtest(t, plain),
      // Open-source test suites pass these additional flags.
      startEnvtest(t, plain, {
        etcd: ['--listen-peer-urls=http://localhost:0'],
        apiserver: [
          '--advertise-address=127.0.0.1',
          '--endpoint-reconciler-type=none',
          '--feature-gates=SidecarContainers=true,ValidatingAdmissionPolicy=true',
        ],
      }),
    ]);
    const metadata = { name: 'operator', namespace: 'default' };
    await one.admin.create(ServiceAccount, { metadata });
    assert.deepEqual((await other.admin.list(ServiceAccount)).items, []);
    assert.deepEqual((await one.admin.list(Node)).items, []);
    assert.equal((await one.admin.list(Endpoints)).items.length, 1);
    assert.deepEqual((await other.admin.list(Endpoints)).items, []);

    const refusedAs = (reason: 'Forbidden' | 'Unauthorized') => (error: unknown) => isStatus(error, reason);
    const request = { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenRequest', spec: {} };
    const { status } = await one.admin.createSubresource<{ status: { token: string } }>(
      ServiceAccount,
      metadata,
      'token',
      request,
    );
    const token = { token: status.token };
    await assert.rejects(one.clientWith(token).list(Pod), refusedAs('Forbidden'));
    await assert.rejects(other.clientWith(token).list(Pod), refusedAs('Unauthorized'));
    // Check two ways in which envtest must match upstream. The "view" ClusterRole grants nothing, because no
    // aggregation controller runs. The metrics API is not served.
    await one.admin.raw('create', '/apis/rbac.authorization.k8s.io/v1/clusterrolebindings', {
      metadata: { name: 'reader' },
      roleRef: { kind: 'ClusterRole', name: 'view' },
      subjects: [{ kind: 'User', name: 'reader' }],
    });
    await assert.rejects(one.clientWith(await one.addUser('reader', [])).list(Pod), refusedAs('Forbidden'));
    for (const listing of ['/apis', '/apis/apiregistration.k8s.io/v1/apiservices'])
      assert.doesNotMatch(JSON.stringify(await one.admin.raw('get', listing)), /metrics\.k8s\.io/);

    const path = '/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations';
    await one.admin.raw('create', path, await refusingWebhook(t));
    await assert.rejects(one.admin.create(ConfigMap, { metadata }), /denied the request: not today/);
    assert.deepEqual(await Promise.all([one.stop(), other.stop()]), [
      [0, 0],
      [0, 0],
    ]);
  });

  test('--controllers enables Deployments, garbage collection and namespace deletion', async (t) => {
    const { admin, folder, stop } = await startEnvtest(t, await assetsFor('--controllers', '--nodes', '2'));
    // A test can use the nodes as soon as the API server is healthy.
    const nodes = (await admin.list(Node)).items;
    assert.deepEqual(
      nodes.map(({ metadata }) => metadata.name),
      ['node-1', 'node-2'],
    );
    assert.deepEqual(
      nodes.flatMap(({ spec }) => spec?.taints ?? []),
      [],
    );

    await admin.create(Namespace, { metadata: { name: 'shop' }, spec: {} });
    const web = { name: 'web', namespace: 'shop' };
    const labels = { app: 'web' };
    const { uid } = (await defineAndMakeShop(admin)).metadata;
    const ownerReferences = [{ apiVersion: 'example.com/v1', kind: 'Shop', name: 'shop', uid }];
    const template = { metadata: { labels }, spec: { containers: [{ name: 'web', image: 'web:1' }] } };
    await admin.create(Deployment, {
      metadata: { ...web, ownerReferences },
      spec: { replicas: 2, selector: { matchLabels: labels }, template },
    });
    const isAvailable = async () => (await admin.get(Deployment, web)).status?.availableReplicas === 2;
    await eventually('both pods are available', isAvailable, SETTLE_MS);
    assert.equal(
      (await admin.raw<{ items: unknown[] }>('get', '/api/v1/nodes/node-2/proxy/pods')).items.length,
      1,
    );

    await admin.delete(Shop, { name: 'shop' });
    await eventually(
      'the pods are collected',
      async () => (await admin.list(Pod)).items.length === 0,
      SETTLE_MS,
    );
    await admin.delete(Namespace, { name: 'shop' });
    const hasEnded = async () =>
      (await admin.list(Namespace)).items.every(({ metadata }) => metadata.name !== 'shop');
    await eventually('the namespace is deleted', hasEnded, SETTLE_MS);

    assert.deepEqual(await stop(), [0, 0]);
    assert.deepEqual(
      (await readdir(folder)).filter((name) => name.startsWith('kubelab-')),
      [],
    );
  });

  test("the envtest assets folder provides the host's kubectl, and is reused when the flags are the same", async () => {
    assert.equal(
      must('kubectl', await execute(join(plain, 'kubectl'), ['this machine'])),
      'the kubectl of this machine\n',
    );
    await rm(join(plain, 'kubectl'));
    assert.equal(await assetsFor(), plain);
    assert.deepEqual((await readdir(plain)).toSorted(), ['etcd', 'kube-apiserver', 'kubectl']);
    assert.match((await kubelabEnvtest('--nodes', '2')).stderr, /--nodes requires --controllers/);
  });
});
