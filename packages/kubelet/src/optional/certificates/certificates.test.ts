import assert from 'node:assert/strict';
import { createPrivateKey, createPublicKey } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import {
  ClusterTrustBundle,
  Event,
  Node,
  Pod,
  PodCertificateRequest,
  ServiceAccount,
  type VolumeProjection,
} from '@kubelab/api';
import { certificateRequestOfPem } from '@kubelab/api/x509';
import type { Informer } from '@kubelab/client';
import { FakeKubeClient } from '@kubelab/client/testing';
import { Metrics, must, realClock, seededRandom, silentLogger } from '@kubelab/component-base';
import { eventually, FakeClock, metricValue } from '@kubelab/component-base/testing';
import { pemText } from '@kubelab/pki/keys';
import { startTestKubelet, testPod } from '../../testing/test-kubelet.ts';
import { PodCertificates } from './pod-certificates.ts';

const MINUTE_MS = 60_000;
const signerName = 'example.com/signer';
/** The kubelet does not parse certificates, so any bytes will do. */
const certificate = (text: string) => pemText('CERTIFICATE', Buffer.from(text));

function apiWithAccount(clock = realClock): FakeKubeClient {
  const client = new FakeKubeClient({ clock, gracefulPods: true });
  client.seed(ServiceAccount, { metadata: { namespace: 'default', name: 'default' } });
  return client;
}

async function answer(client: FakeKubeClient, type: string, text: string, nowMs: number) {
  const request = await eventually('a pending request', () =>
    client.objects(PodCertificateRequest).find(({ status }) => status?.conditions === undefined),
  );
  const inMinutes = (minutes: number) => new Date(nowMs + minutes * MINUTE_MS).toISOString();
  const status = {
    conditions: [{ type, status: 'True', reason: 'Policy', message: text, lastTransitionTime: inMinutes(0) }],
    certificateChain: `a comment\n${certificate(text)}`,
    beginRefreshAt: inMinutes(30),
    notAfter: inMinutes(60),
  };
  await client.updateStatus(PodCertificateRequest, { ...request, status });
  return request;
}

async function startNode(t: TestContext) {
  const client = apiWithAccount();
  const rootDir = mkdtempSync(join(tmpdir(), 'certificates-'));
  const start = () => startTestKubelet({ client, rootDir, flags: { 'hollow-pod-files': true } });
  let kubelet = await start();
  t.after(async () => {
    await kubelet.stop();
    rmSync(rootDir, { recursive: true });
  });
  return {
    client,
    restart: async () => {
      await kubelet.stop();
      kubelet = await start();
    },
    addPod: async (name: string, ...sources: VolumeProjection[]) => {
      const volumes = [{ name: 'v', projected: { sources } }];
      const pod = await client.create(
        Pod,
        testPod(name, { volumes }, { volumeMounts: [{ name: 'v', mountPath: '/v' }] }),
      );
      const folder = join(rootDir, 'pods', pod.metadata.uid, 'volumes/kubernetes.io~projected/v');
      return (path: string) => readFileSync(join(folder, path), 'utf8');
    },
    runs: (name: string) =>
      eventually(`${name} runs`, () => client.find(Pod, `default/${name}`)?.status?.phase === 'Running'),
    failsToMount: (text: string) =>
      eventually(text, () => client.objects(Event).some(({ message }) => message?.includes(text))),
  };
}

test('trust bundles are selected by name or by signer and labels, merged, and kept up to date', async (t) => {
  const { client, addPod, runs } = await startNode(t);
  const add = (name: string, signer: string, live: string, trustBundle: string) =>
    client.create(ClusterTrustBundle, {
      metadata: { name, labels: { live } },
      spec: { signerName: signer, trustBundle },
    });
  const [a, b, c] = [certificate('a'), certificate('b'), certificate('c')];
  await add('first', signerName, 'yes', `# a comment\n${b}${a}`);
  await add('second', signerName, 'yes', a);
  await add('retired', signerName, 'no', c);
  await add('foreign', 'example.com/other', 'yes', certificate('d'));
  await client.create(Pod, testPod('plain'));
  await runs('plain');
  const reads = () =>
    client.actions.filter(({ verb, resource }) => resource === 'clustertrustbundles' && verb !== 'create');
  assert.deepEqual(reads(), []);

  const sources = {
    named: { name: 'retired' },
    missing: { name: 'missing', optional: true },
    live: { signerName, labelSelector: { matchLabels: { live: 'yes' } } },
    all: { signerName, labelSelector: {} },
    none: { signerName, optional: true },
  };
  const read = await addPod(
    'p',
    ...Object.entries(sources).map(([path, source]) => ({ clusterTrustBundle: { path, ...source } })),
  );
  await runs('p');
  assert.deepEqual(Object.keys(sources).map(read), [c, '', a + b, a + b + c, '']);

  await client.delete(ClusterTrustBundle, { name: 'first' });
  await add('missing', '', 'no', b);
  await eventually('the files change', () => read('live') === a && read('missing') === b);
});

test('a pod waits for a trust bundle that is not optional', async (t) => {
  const { client, addPod, runs, failsToMount } = await startNode(t);
  await addPod('named', { clusterTrustBundle: { path: 'ca', name: 'late' } });
  await addPod('selected', { clusterTrustBundle: { path: 'ca', signerName, labelSelector: {} } });
  await failsToMount('clustertrustbundle.certificates.k8s.io "late" not found');
  await failsToMount('matched zero ClusterTrustBundles');
  await client.create(ClusterTrustBundle, {
    metadata: { name: 'late' },
    spec: { signerName, trustBundle: certificate('a') },
  });
  await Promise.all([runs('named'), runs('selected')]);
});

test('a pod gets its key and certificate, and keeps them after a kubelet restart until new ones are issued', async (t) => {
  const { client, addPod, runs, restart } = await startNode(t);
  const wishes = { signerName, maxExpirationSeconds: 3600 };
  const paths = { credentialBundlePath: 'both', keyPath: 'key', certificateChainPath: 'chain' };
  const userAnnotations = { 'example.com/a': 'b' };
  const read = await addPod('p', {
    podCertificate: { ...wishes, ...paths, userAnnotations, keyType: 'ED25519' },
  });
  const { metadata, spec } = await answer(client, 'Issued', 'first', Date.now());
  await runs('p');

  const podUID = client.find(Pod, 'default/p')?.metadata.uid;
  assert.partialDeepStrictEqual(spec, {
    ...wishes,
    podName: 'p',
    podUID,
    unverifiedUserAnnotations: userAnnotations,
  });
  assert.equal(metadata.ownerReferences?.[0]?.uid, podUID);
  const key = read('key');
  const request = certificateRequestOfPem(
    pemText('CERTIFICATE REQUEST', Buffer.from(spec.stubPKCS10Request, 'base64')),
  );
  assert.ok(request.publicKey?.equals(createPublicKey(key)));
  assert.deepEqual([read('chain'), read('both')], [certificate('first'), key + certificate('first')]);

  await restart();
  await eventually('a second request', () => client.objects(PodCertificateRequest).length === 2);
  assert.equal(read('key'), key);
  await answer(client, 'Issued', 'second', Date.now());
  await eventually('the new certificate', () => read('chain') === certificate('second'));
  assert.notEqual(read('key'), key);
});

/** Returns one `podCertificate` source on a fake clock whose pauses take no time. */
function oneSource(keyType = 'ECDSAP256') {
  const clock = new FakeClock();
  clock.sleep = async () => {};
  const client = apiWithAccount(clock);
  const [node] = client.seed(Node, { metadata: { name: 'n' }, spec: {} });
  const pod = must(client.seed(Pod, testPod('p'))[0], 'the pod');
  const events: string[] = [];
  const metrics = new Metrics();
  const certificates = new PodCertificates({
    client,
    clock,
    metrics,
    event: (_pod, _type, reason, message) => void events.push(`${reason}: ${message}`),
    log: silentLogger,
    random: seededRandom(1),
    nodeName: 'n',
    nodes: { get: () => node } as unknown as Informer<Node>,
  });
  return {
    client,
    events,
    pass: (minutes: number) => clock.advance(minutes * MINUTE_MS),
    sync: () => certificates.credentials(pod, 'v/0', { signerName, keyType }),
    reply: (type: string, text: string) => answer(client, type, text, clock.now()),
    requestCount: () => client.objects(PodCertificateRequest).length,
    isIn: async (state: string) =>
      (await metricValue(metrics, 'kubelet_podcertificate_states', { state })) === 1,
  };
}

test('a certificate is rotated when it is due, and a late signer causes one event for each stage', async () => {
  const { events, pass, sync, reply, requestCount, isIn } = oneSource();
  await Promise.all([sync(), sync()].map((waiting) => assert.rejects(waiting, /not issued yet/)));
  assert.ok(await isIn('not_yet_issued'));
  await reply('Issued', 'first');
  const first = await sync();
  await pass(29);
  assert.deepEqual([await sync(), requestCount(), await isIn('fresh')], [first, 1, true]);
  await pass(6);
  assert.deepEqual([await sync(), requestCount(), events], [first, 2, []]);

  for (const minutes of [11, 1, 14, 1]) {
    await pass(minutes);
    assert.equal(await sync(), first);
  }
  assert.deepEqual(events, [
    'CertificateOverdueForRefresh: PodCertificate refresh overdue',
    'CertificateExpired: PodCertificate expired',
  ]);
  assert.ok(await isIn('expired'));

  await reply('Issued', 'second');
  const second = await sync();
  assert.deepEqual([second.chain, requestCount(), await isIn('fresh')], [certificate('second'), 2, true]);
  assert.notEqual(second.key, first.key);
});

test('a deleted request is created again, and an error during a rotation keeps the old certificate', async () => {
  const { client, pass, sync, reply, requestCount } = oneSource();
  await assert.rejects(sync(), /not issued yet/);
  await client.delete(
    PodCertificateRequest,
    must(client.objects(PodCertificateRequest)[0], 'a request').metadata,
  );
  await assert.rejects(sync(), /not issued yet/);
  await reply('Issued', 'first');
  const first = await sync();

  await client.delete(ServiceAccount, { namespace: 'default', name: 'default' });
  await pass(36);
  assert.deepEqual([await sync(), requestCount()], [first, 1]);
});

for (const [type, outcome] of [
  ['Denied', 'was denied'],
  ['Failed', 'failed'],
] as const) {
  test(`a request that ${outcome} is reported once, and is not repeated`, async () => {
    const { events, sync, reply, requestCount, isIn } = oneSource();
    await assert.rejects(sync(), /not issued yet/);
    const { metadata } = await reply(type, 'no');
    const message = `PodCertificateRequest was permanently ${type.toLowerCase()}: reason="Policy" message="no"`;
    await assert.rejects(sync(), { message });
    await assert.rejects(sync(), { message });
    assert.deepEqual(events, [
      `${type}: PodCertificateRequest default/${metadata.name} ${outcome}, reason="Policy", message="no"`,
    ]);
    assert.deepEqual([requestCount(), await isIn(type.toLowerCase())], [1, true]);
  });
}

test('the key has the requested type', async () => {
  const expected = { RSA3072: 3072, ECDSAP384: 'secp384r1', ECDSAP521: 'secp521r1', MLDSA87: 'ml-dsa-87' };
  for (const [keyType, detail] of Object.entries(expected)) {
    const { sync, reply } = oneSource(keyType);
    await assert.rejects(sync(), /not issued yet/);
    await reply('Issued', 'any');
    const { asymmetricKeyType, asymmetricKeyDetails } = createPrivateKey((await sync()).key);
    assert.equal(
      asymmetricKeyDetails?.modulusLength ?? asymmetricKeyDetails?.namedCurve ?? asymmetricKeyType,
      detail,
    );
  }
});
