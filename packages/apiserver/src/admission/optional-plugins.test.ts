import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { suite, test } from 'node:test';
import { FakeClock } from '@kubelab/component-base/testing';
import type { Attributes } from '../contracts/admission.ts';
import { fileWith } from '../testing/files.ts';
import { Harness, pod } from '../testing/harness.ts';
import { eventRateLimit } from './event-rate-limit.ts';

const NS = '/api/v1/namespaces/shop';

/** Starts a server with this plugin and its section of the configuration file. */
async function having(
  t: { after(end: () => Promise<void>): void },
  plugin: string,
  configuration?: string,
): Promise<Harness> {
  const file = `
apiVersion: apiserver.config.k8s.io/v1
kind: AdmissionConfiguration
plugins: [{name: ${plugin}, path: own.yaml}]
`;
  const flags: Record<string, string> = { 'enable-admission-plugins': plugin };
  if (configuration !== undefined)
    flags['admission-control-config-file'] = fileWith(file, {
      'own.yaml': configuration,
      'policy.conf': kubeconfig,
    });
  const api = await Harness.start({ flags });
  t.after(() => api.stop());
  return api;
}
let kubeconfig = '';

suite('admission plugins that are off by default', () => {
  test('NamespaceAutoProvision creates the namespace of a new object, but not on a dry run', async (t) => {
    const api = await having(t, 'NamespaceAutoProvision');
    const body = { metadata: { name: 'a' } };
    assert.equal((await api.ask(`POST ${NS}/configmaps?dryRun=All`, { body })).code, 404);
    await api.make(`${NS}/configmaps`, body);
    assert.equal((await api.ask('GET /api/v1/namespaces/shop')).json.status.phase, 'Active');
  });

  test('NamespaceExists rejects writes in a namespace that does not exist', async (t) => {
    const api = await having(t, 'NamespaceExists');
    const answer = await api.ask(`POST ${NS}/configmaps`, { body: { metadata: { name: 'a' } } });
    assert.match(answer.json.message, /namespaces "shop" not found/);
    await api.namespace('shop');
    await api.make(`${NS}/configmaps`, { metadata: { name: 'a' } });
  });

  test("PodTolerationRestriction adds a namespace's default tolerations and enforces its allowlist", async (t) => {
    const allowed =
      '{whitelist: [{key: spot, operator: Exists}, {key: node.kubernetes.io/not-ready, operator: Exists}]}';
    const api = await having(t, 'PodTolerationRestriction', allowed);
    const gpu = { key: 'gpu', operator: 'Exists', effect: 'NoSchedule' };
    const annotations = {
      'scheduler.alpha.kubernetes.io/defaultTolerations': JSON.stringify([gpu]),
      'scheduler.alpha.kubernetes.io/tolerationsWhitelist': JSON.stringify([
        { operator: 'Exists', effect: 'NoSchedule' },
        { operator: 'Exists', effect: 'NoExecute', tolerationSeconds: 300 },
      ]),
    };
    await api.make('/api/v1/namespaces', { metadata: { name: 'shop', annotations } });
    await api.make(`${NS}/serviceaccounts`, { metadata: { name: 'default' } });
    const { spec } = await api.make(`${NS}/pods`, pod('well', { tolerations: [{ ...gpu, key: 'spot' }] }));
    assert.ok(spec.tolerations.some(({ key }: { key: string }) => key === 'gpu'));
    const forever = { key: 'node.kubernetes.io/not-ready', operator: 'Exists', effect: 'NoExecute' };
    const refused = await api.ask(`POST ${NS}/pods`, { body: pod('ill', { tolerations: [forever] }) });
    assert.match(refused.json.message, /conflict with its namespace whitelist/);

    await api.namespace('plain');
    const other = await api.ask('POST /api/v1/namespaces/plain/pods', { body: pod('p') });
    assert.match(other.json.message, /conflict with its cluster whitelist/);
  });

  test('EventRateLimit rejects clients that send too many events', async (t) => {
    const limits = 'limits: [{type: Namespace, qps: 0.001, burst: 2}]';
    const api = await having(t, 'EventRateLimit', limits);
    for (const name of ['shop', 'other']) await api.namespace(name);
    const event = (name: string, namespace = 'shop') => ({
      body: { metadata: { name, namespace }, involvedObject: { namespace, name, kind: 'Pod' }, reason: 'x' },
    });
    for (const name of ['a', 'b']) assert.equal((await api.ask(`POST ${NS}/events`, event(name))).code, 201);
    const { code, json } = await api.ask(`POST ${NS}/events`, event('c'));
    assert.deepEqual([code, json.message], [429, 'limit reached on type Namespace for key shop']);
    assert.equal((await api.ask('POST /api/v1/namespaces/other/events', event('d', 'other'))).code, 201);
    await assert.rejects(having(t, 'EventRateLimit'), /limits: Invalid value: \[\]: must not be empty/);
  });

  test("EventRateLimit's token bucket refills at the configured qps, up to the burst", async () => {
    const clock = new FakeClock();
    const plugin = eventRateLimit(clock, [{ type: 'Server', qps: 1, burst: 2 }]);
    const event = { operation: 'CREATE', resource: { kind: 'Event' }, object: {} } as unknown as Attributes;
    const take = () => void plugin.validate?.(event);
    take();
    take();
    assert.throws(take, /limit reached on type Server/);
    await clock.advance(10_000);
    take();
    take();
    assert.throws(take, /limit reached/);
  });

  test('ImagePolicyWebhook asks an external service about images, and caches the result', async (t) => {
    const seen: { spec: { containers: { image: string }[]; namespace: string } }[] = [];
    const server = createServer((request, response) => {
      const chunks: Buffer[] = [];
      request.on('data', (chunk: Buffer) => chunks.push(chunk));
      request.on('end', () => {
        const review = JSON.parse(Buffer.concat(chunks).toString());
        seen.push(review);
        const allowed = review.spec.containers.every(({ image }: { image: string }) => image !== 'bad:1');
        response.end(JSON.stringify({ ...review, status: { allowed, reason: allowed ? '' : 'bad image' } }));
      });
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    t.after(() => void server.close());
    const { port } = server.address() as AddressInfo;
    kubeconfig = `clusters: [{name: c, cluster: {server: "http://127.0.0.1:${port}/images"}}]`;
    const api = await having(
      t,
      'ImagePolicyWebhook',
      'imagePolicy: {kubeConfigFile: policy.conf, retryBackoff: 1}',
    );
    await api.namespace('shop');
    const container = (image: string) => ({ containers: [{ name: 'c', image }] });
    for (const name of ['a', 'b']) await api.make(`${NS}/pods`, pod(name, container('good:1')));
    assert.deepEqual(
      seen.map(({ spec }) => spec),
      [{ containers: [{ image: 'good:1' }], namespace: 'shop' }],
    );
    const refused = await api.ask(`POST ${NS}/pods`, { body: pod('c', container('bad:1')) });
    assert.match(refused.json.message, /image policy webhook backend denied one or more images: bad image/);
    server.closeAllConnections();
    server.close();
    assert.equal((await api.ask(`POST ${NS}/pods`, { body: pod('d', container('new:1')) })).code, 403);
  });
});

test("ResourceQuota's limitedResources admit a resource or scope only where a quota covers it", async (t) => {
  const scope = { scopeName: 'PriorityClass', operator: 'In', values: ['system-node-critical'] };
  const limitedResources = [
    { resource: 'secrets', matchContains: ['count/'] },
    { resource: 'pods', matchScopes: [scope] },
  ];
  const api = await having(t, 'ResourceQuota', JSON.stringify({ limitedResources }));
  await api.make('/api/v1/namespaces', { metadata: { name: 'shop' } });
  await api.make(`${NS}/serviceaccounts`, { metadata: { name: 'default' } });
  const critical = pod('critical', { priorityClassName: 'system-node-critical' });
  const secret = await api.ask(`POST ${NS}/secrets`, { body: { metadata: { name: 's' } } });
  assert.match(secret.json.message, /insufficient quota to consume: count\/secrets$/);
  const refusal = await api.ask(`POST ${NS}/pods`, { body: critical });
  assert.match(refusal.json.message, /these scopes: \[{PriorityClass In \[system-node-critical]}]$/);
  await api.make(`${NS}/pods`, pod('plain'));
  await api.make(`${NS}/resourcequotas`, {
    metadata: { name: 'q' },
    spec: { scopeSelector: { matchExpressions: [scope] } },
  });
  await api.make(`${NS}/pods`, critical);
});
