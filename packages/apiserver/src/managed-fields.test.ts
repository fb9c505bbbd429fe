import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { wholeBody } from './core/large-body.ts';
import { type Answer, Harness } from './testing/harness.ts';

let api: Harness;
const DEPLOYMENTS = '/apis/apps/v1/namespaces/default/deployments';
const LAST_APPLIED = 'kubectl.kubernetes.io/last-applied-configuration';

before(async () => {
  api = await Harness.start();
});
after(() => api.stop());

const deployment = (name: string, replicas: number, labels: object = {}) => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name, labels },
  spec: {
    replicas,
    selector: { matchLabels: { app: name } },
    template: {
      metadata: { labels: { app: name } },
      spec: { containers: [{ name: 'web', image: 'nginx:1' }] },
    },
  },
});

/** Formats each managedFields entry as `manager operation subresource`. */
const managers = ({ json }: Answer): string[] =>
  (json.metadata.managedFields ?? []).map((entry: Record<string, string>) =>
    [entry['manager'], entry['operation'], entry['subresource']].filter(Boolean).join(' '),
  );
const fieldsOf = ({ json }: Answer, manager: string) =>
  json.metadata.managedFields.find((entry: { manager: string }) => entry.manager === manager)?.fieldsV1;

const by = (agent: string) => ({ headers: { 'user-agent': `${agent}/v1.36` } });
const merge = (body: object, agent: string) => ({ body, type: 'application/merge-patch+json', ...by(agent) });
const apply = (object: { metadata: { name: string } }, query = 'fieldManager=kubectl') =>
  api.ask(`PATCH ${DEPLOYMENTS}/${object.metadata.name}?${query}`, {
    body: object,
    type: 'application/apply-patch+yaml',
  });

test('managed fields record the manager and subresource of every write', async () => {
  const created = await api.ask(`POST ${DEPLOYMENTS}`, { body: deployment('a', 1), ...by('kubectl-create') });
  assert.deepEqual(managers(created), ['kubectl-create Update']);
  const owned = fieldsOf(created, 'kubectl-create');
  assert.deepEqual(owned['f:spec']['f:replicas'], {});
  assert.deepEqual(owned['f:spec']['f:strategy']['f:type'], {}, 'defaults belong to the creator too');
  assert.equal(owned['f:status'], undefined);
  assert.equal(owned['f:metadata'], undefined);

  await api.ask(`PATCH ${DEPLOYMENTS}/a/status`, merge({ status: { replicas: 1 } }, 'controller'));
  await api.ask(`PATCH ${DEPLOYMENTS}/a/scale`, merge({ spec: { replicas: 3 } }, 'scaler'));
  const labeled = await api.ask(
    `PATCH ${DEPLOYMENTS}/a`,
    merge({ metadata: { labels: { x: 'y' } } }, 'labeler'),
  );
  assert.deepEqual(managers(labeled).sort(), [
    'controller Update status',
    'kubectl-create Update',
    'labeler Update',
    'scaler Update scale',
  ]);
  assert.equal(fieldsOf(labeled, 'kubectl-create')['f:spec']['f:replicas'], undefined);
  assert.deepEqual(fieldsOf(labeled, 'scaler'), { 'f:spec': { 'f:replicas': {} } });
  assert.deepEqual(fieldsOf(labeled, 'labeler'), { 'f:metadata': { 'f:labels': { '.': {}, 'f:x': {} } } });
});

test('a no-op write does not change managedFields or the resourceVersion', async () => {
  const made = await api.ask(`POST ${DEPLOYMENTS}`, { body: deployment('same', 1), ...by('one') });
  const put = await api.ask(`PUT ${DEPLOYMENTS}/same`, { body: made.json, ...by('two') });
  assert.deepEqual(put.json, made.json);
  const { managedFields: _, ...metadata } = made.json.metadata;
  const without = await api.ask(`PUT ${DEPLOYMENTS}/same`, {
    body: { ...made.json, metadata },
    ...by('two'),
  });
  assert.deepEqual(without.json, made.json, 'clients that know no managed fields do not lose them');
});

test("kubectl's migration from client-side to server-side apply causes no conflict", async () => {
  const first = deployment('move', 1, { old: 'gone' });
  const annotated = {
    ...first,
    metadata: { ...first.metadata, annotations: { [LAST_APPLIED]: `${JSON.stringify(first)}\n` } },
  };
  await api.ask(`POST ${DEPLOYMENTS}?fieldManager=kubectl-client-side-apply`, { body: annotated });
  const foreign = await apply(deployment('move', 2), 'fieldManager=other');
  assert.equal(foreign.code, 409);
  assert.match(
    foreign.json.message,
    /conflict with "kubectl-client-side-apply" using apps\/v1: \.spec\.replicas/,
  );

  const second = deployment('move', 2);
  const applied = await apply(second);
  assert.deepEqual([applied.code, applied.json.spec.replicas], [200, 2]);
  assert.deepEqual(JSON.parse(applied.json.metadata.annotations[LAST_APPLIED]).spec.replicas, 2);

  // kubectl then takes ownership of the fields that client-side apply owned, by patching `managedFields`
  // directly.
  const entries = applied.json.metadata.managedFields;
  const client = entries.find(({ manager }: { manager: string }) => manager === 'kubectl-client-side-apply');
  const moved = [{ ...client, manager: 'kubectl', operation: 'Apply' }];
  const { resourceVersion } = applied.json.metadata;
  const handed = await api.ask(`PATCH ${DEPLOYMENTS}/move`, {
    type: 'application/json-patch+json',
    body: [
      { op: 'replace', path: '/metadata/managedFields', value: moved },
      { op: 'replace', path: '/metadata/resourceVersion', value: resourceVersion },
    ],
  });
  assert.deepEqual([handed.code, managers(handed)], [200, ['kubectl Apply']]);
  const last = await apply(second);
  assert.equal(last.json.metadata.labels, undefined, 'a label that left the manifest goes');
});

test('applying a Scale takes ownership of the replicas through the scale subresource', async () => {
  await apply(deployment('scaled', 1));
  const scale = {
    apiVersion: 'autoscaling/v1',
    kind: 'Scale',
    metadata: { name: 'scaled' },
    spec: { replicas: 4 },
  };
  const asked = (query: string) =>
    api.ask(`PATCH ${DEPLOYMENTS}/scaled/scale?${query}`, {
      body: scale,
      type: 'application/apply-patch+yaml',
    });
  assert.equal((await asked('fieldManager=hpa')).code, 409);
  assert.equal((await asked('fieldManager=hpa&force=True')).json.spec.replicas, 4);
  assert.ok(managers(await api.ask(`GET ${DEPLOYMENTS}/scaled`)).includes('hpa Apply scale'));
});

test('after managedFields is reset with [{}], the next apply conflicts with the manager before-first-apply', async () => {
  await apply(deployment('reset', 1));
  const reset = await api.ask(
    `PATCH ${DEPLOYMENTS}/reset`,
    merge({ metadata: { managedFields: [{}] } }, 'x'),
  );
  assert.equal(reset.json.metadata.managedFields, undefined);
  assert.match((await apply(deployment('reset', 2))).json.message, /conflict with "before-first-apply"/);
});

test("lists and watches include managedFields, except in responses to kubelab's own components", async () => {
  const list = await api.ask(`GET ${DEPLOYMENTS}`);
  assert.ok(list.json.items.length > 0);
  for (const item of list.json.items) assert.notEqual(item.metadata.managedFields?.length, 0);
  const request = {
    method: 'GET',
    path: DEPLOYMENTS,
    query: new URLSearchParams(),
    headers: {},
    omitsManagedFields: true,
  };
  const lean = await api.server.pipeline.handle({
    ...request,
    peer: {
      address: 'x',
      certificate: { commonName: 'a', organizations: ['system:masters'], notAfterMs: Infinity },
    },
    body: () => Promise.resolve(new Uint8Array()),
    signal: new AbortController().signal,
  });
  if (lean.kind !== 'body') throw new Error('a body was expected');
  assert.doesNotMatch(Buffer.from(wholeBody(lean.body)).toString(), /managedFields/);
});

test("kubelab's own components do get the managedFields of Services", async () => {
  const path = '/api/v1/namespaces/default/services';
  await api.make(path, { metadata: { name: 'a' }, spec: { ports: [{ port: 80 }] } });
  const list = await api.server.pipeline.handle({ ...api.request(`GET ${path}`), omitsManagedFields: true });
  assert.equal(list.kind, 'body');

  const [{ kind, metadata }] = JSON.parse(Buffer.from(wholeBody(list.body)).toString()).items;
  assert.deepEqual([kind, 'managedFields' in metadata], ['Service', true]);
});
