import assert from 'node:assert/strict';
import { mkdtemp, rename, rm, symlink, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, afterEach, before, test } from 'node:test';
import { Pod } from '@kubelab/api';
import { FakeKubeClient } from '@kubelab/client/testing';
import { realClock, silentLogger } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import { HollowRuntime } from '../runtime/hollow/hollow-runtime.ts';
import { startTestKubelet, type TestKubelet, testPod } from '../testing/test-kubelet.ts';
import { readManifest } from './read-manifest.ts';

const MANIFEST = `apiVersion: v1
kind: Pod
metadata:
  name: web
  labels: {app: web}
spec:
  containers:
  - {name: web, image: "busybox:test"}
`;

let folder: string;
before(async () => {
  folder = await mkdtemp(join(tmpdir(), 'kubelet-manifests-'));
});
after(() => rm(folder, { recursive: true, force: true }));

let kubelet: TestKubelet | undefined;
afterEach(async () => {
  await kubelet?.stop();
  kubelet = undefined;
});

const origin = { source: 'file', nodeName: 'node-1', place: '/m/web.yaml' } as const;
const namesOf = async (bytes: Uint8Array) =>
  (await readManifest(bytes, origin)).map(({ metadata }) => metadata.name);

test('manifests may be YAML or JSON, with byte-order marks, CRLF or trailing separators', async () => {
  const json = JSON.stringify({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'web' },
    spec: { containers: [{ name: 'web', image: 'i' }] },
  });
  const forms = [
    Buffer.from(MANIFEST),
    Buffer.from(`\uFEFF${MANIFEST}`),
    Buffer.from(MANIFEST.replaceAll('\n', '\r\n')),
    Buffer.from(MANIFEST.replaceAll('\n', '\r')),
    Buffer.from(
      '---\nmetadata: {name: web}\napiVersion: v1\nkind: Pod\nspec: {containers: [{name: a, image: i}]}',
    ),
    Buffer.from(`---\n${MANIFEST}---\n`),
    Buffer.from(json),
  ];
  for (const [index, bytes] of forms.entries())
    assert.deepEqual(await namesOf(bytes), ['web-node-1'], `form ${index}`);
  assert.deepEqual(
    await namesOf(Buffer.from(`${MANIFEST}---\n${MANIFEST.replace('name: web', 'name: other')}`)),
    ['web-node-1', 'other-node-1'],
  );
});

test('an invalid manifest is reported with the reason', async () => {
  const cases: [string, RegExp][] = [
    ['', /empty/],
    [MANIFEST.replace('containers', 'containerz'), /spec\.containers: Required value/],
    [MANIFEST.replace('kind: Pod', 'kind: Service'), /Service/],
    [`${MANIFEST}  serviceAccountName: robot\n`, /may not reference serviceaccounts/],
    [`${MANIFEST}  volumes: [{name: s, secret: {secretName: s}}]\n`, /may not reference secrets/],
    [
      MANIFEST.replace('{name: web,', '{envFrom: [{configMapRef: {name: c}}], name: web,'),
      /may not reference configmaps/,
    ],
  ];
  for (const [text, problem] of cases) await assert.rejects(namesOf(Buffer.from(text)), problem, text);
  await assert.rejects(namesOf(Buffer.from([0x61, 0xe9, 0x62])), /not UTF-8/);
});

test('unknown fields are reported, but do not change the pod', async () => {
  const ignored: string[] = [];
  const text = `${MANIFEST.replace('{name: web,', '{extra: 1, name: web,')}other: 2\n`;
  assert.deepEqual(
    await readManifest(Buffer.from(text), origin, ignored),
    await readManifest(Buffer.from(MANIFEST), origin),
  );
  assert.deepEqual(ignored.toSorted(), ['unknown field "other"', 'unknown field "spec.containers[0].extra"']);
});

const settings = { 'file-check-frequency': 300, 'http-check-frequency': 300 };

test('a static pod starts, changes and stops with its file, and a deleted mirror pod is recreated', async () => {
  const file = join(folder, 'web.yaml');
  await writeFile(file, MANIFEST);
  kubelet = await startTestKubelet({ flags: { ...settings, 'pod-manifest-path': folder } });
  const { client, runtime } = kubelet;
  const mirror = () => client.objects(Pod)[0];
  const running = () =>
    eventually('the mirror tells that it runs', () => {
      const found = mirror();
      return found?.status?.phase === 'Running' ? found : undefined;
    });
  const first = await running();
  assert.equal(first.metadata.name, 'web-node-1');
  assert.equal(first.metadata.ownerReferences?.[0]?.kind, 'Node');
  const hash = first.metadata.annotations?.['kubernetes.io/config.mirror'];
  assert.equal((await runtime.listPods()).sandboxes[0]?.pod.uid, hash);

  await client.delete(Pod, { namespace: 'default', name: 'web-node-1' }, { gracePeriodSeconds: 0 });
  const second = await eventually('another mirror', () => {
    const found = mirror();
    return found !== undefined && found.metadata.uid !== first.metadata.uid ? found : undefined;
  });
  assert.equal(second.metadata.annotations?.['kubernetes.io/config.mirror'], hash);
  await running();
  assert.equal((await runtime.listPods()).containers.length, 1, 'the pod itself was not touched');

  await writeFile(file, MANIFEST.replace('busybox:test', 'busybox:next'));
  await eventually('the new image runs', () => {
    const status = mirror()?.status?.containerStatuses?.[0];
    return status?.image === 'busybox:next' && status.state?.running !== undefined;
  });
  assert.equal((await runtime.listPods()).containers.length, 1);

  await rm(file);
  await eventually('pod and mirror are gone', async () => {
    return mirror() === undefined && (await runtime.listPods()).sandboxes.length === 0;
  });
});

test('backup files in the manifest folder are ignored, and a static pod stops if its manifest stays invalid', async () => {
  const file = join(folder, 'web.yaml');
  await writeFile(`${file}.bak`, MANIFEST.replace('busybox:test', 'busybox:old'));
  await writeFile(file, MANIFEST);
  kubelet = await startTestKubelet({ flags: { ...settings, 'pod-manifest-path': folder } });
  const { client, runtime } = kubelet;
  const images = async () => (await runtime.listPods()).containers.map(({ image }) => image).join();
  await eventually('it runs', () => client.objects(Pod)[0]?.status?.phase === 'Running');
  assert.equal(await images(), 'busybox:test');
  await rm(`${file}.bak`);
  await writeFile(file, MANIFEST.replace('metadata:', 'metadata;'));
  await eventually('it has stopped', async () => (await images()) === '');
  await writeFile(file, MANIFEST);
  await eventually('it runs again', async () => (await images()) === 'busybox:test');
  await rm(file);
});

test('static pods run while the API server is down, including one fetched over HTTP', async () => {
  const server = createServer((request, response) => {
    response.end(request.headers['x-key'] === 'k' ? MANIFEST : '');
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/pod.yaml`;
  const client = new FakeKubeClient({ clock: realClock, gracefulPods: true });
  let isAway = true;
  client.intercept(() => (isAway ? new Error('no API server') : undefined));
  try {
    const flags = { ...settings, 'manifest-url': url, 'manifest-url-header': ['x-key:k'] };
    kubelet = await startTestKubelet({ client, flags });
    const { runtime } = kubelet;
    await eventually('it runs', async () => (await runtime.listPods()).containers[0]?.state === 'running');
    isAway = false;
    await eventually('it is shown', () => client.objects(Pod)[0]?.status?.phase === 'Running', 20_000);
  } finally {
    server.close();
    server.closeAllConnections();
  }
});

test('a static pod that does not fit is rejected before the Node exists, and starts when its manifest is fixed', async (t) => {
  const own = await mkdtemp(join(tmpdir(), 'kubelet-manifests-'));
  t.after(() => rm(own, { recursive: true }));
  const request = (name: string, cpu: string) =>
    writeFile(
      join(own, `${name}.yaml`),
      MANIFEST.replaceAll('web', name).replace('test"', `test", resources: {requests: {cpu: ${cpu}}}`),
    );
  await request('a', '9999');
  await request('b', '1m');
  const client = new FakeKubeClient({ clock: realClock, gracefulPods: true });
  client.intercept(() => new Error('no API server'));
  kubelet = await startTestKubelet({ client, flags: { ...settings, 'pod-manifest-path': own } });
  const { runtime } = kubelet;
  const running = async () =>
    (await runtime.listPods()).containers.filter(({ state }) => state === 'running').map(({ name }) => name);
  await eventually('b runs', async () => (await running()).includes('b'));
  assert.deepEqual(await running(), ['b']);
  await request('a', '1m');
  await eventually('a runs', async () => (await running()).includes('a'));
});

test('static pods keep running while their folder cannot be read, also across a restart of the kubelet', async (t) => {
  const [real, link] = [await mkdtemp(join(folder, '.real-')), join(folder, '.link')];
  const pointAt = async (target: string) => {
    await symlink(target, `${link}.new`);
    await rename(`${link}.new`, link);
  };
  await writeFile(join(real, 'web.yaml'), MANIFEST);
  await pointAt(real);
  const runtime = new HollowRuntime({ clock: realClock, podCidr: () => '10.244.1.0/24' });
  t.after(() => runtime.close());
  let failures = 0;
  const warn = (message: string) => void (failures += Number(message === 'Unable to read config path'));
  const options = {
    runtime,
    log: { ...silentLogger, warn },
    flags: { 'file-check-frequency': 20, 'pod-manifest-path': link },
  };
  const running = async () =>
    (await runtime.listPods()).containers.filter(({ state }) => state === 'running').map(({ id }) => id);
  kubelet = await startTestKubelet(options);
  await eventually('it runs', async () => (await running()).length === 1);
  const ids = await running();

  await pointAt(link); // A symlink loop makes reads fail even for root.
  await eventually('several reads have failed', () => failures > 3);
  await kubelet.stop();
  kubelet = await startTestKubelet(options);
  const { client } = kubelet;
  await client.create(Pod, testPod('other'));
  await eventually('other pods start', () => client.objects(Pod)[0]?.status?.phase === 'Running');
  await pointAt(real);
  await eventually('the mirror pod exists', () => client.objects(Pod).length === 2);
  assert.deepEqual((await running()).slice(0, 1), ids);
});

test('a static pod starts if its manifest comes back while a restarted kubelet removes its old containers', async (t) => {
  const manifests = await mkdtemp(join(folder, '.returning-'));
  const file = join(manifests, 'web.yaml');
  const runtime = new HollowRuntime({ clock: realClock, podCidr: () => '10.244.1.0/24' });
  t.after(() => runtime.close());
  const options = { runtime, flags: { 'file-check-frequency': 20, 'pod-manifest-path': manifests } };
  const running = async () =>
    (await runtime.listPods()).containers
      .filter(({ state }) => state === 'running')
      .map(({ createdAtMs }) => createdAtMs);
  await writeFile(file, MANIFEST);
  kubelet = await startTestKubelet(options);
  await eventually('it runs', async () => (await running()).length === 1);
  const [old] = await running();
  await kubelet.stop();
  await rm(file);

  const [isStopping, mayStop] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const stopContainer = runtime.stopContainer.bind(runtime);
  runtime.stopContainer = async (...args) => {
    isStopping.resolve();
    await mayStop.promise;
    return stopContainer(...args);
  };
  kubelet = await startTestKubelet(options);
  const { client } = kubelet;
  await isStopping.promise;
  await writeFile(file, MANIFEST);
  await eventually('the mirror pod exists', () => client.objects(Pod).length === 1);
  mayStop.resolve();

  await eventually('a new container runs', async () => (await running()).some((time) => time !== old));
});
