/** Writes whose result depends on how Kubernetes decodes an object into Go types. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { ConfigMap, type KubeObject } from '@kubelab/api';
import { eventually } from '@kubelab/component-base/testing';
import { Harness } from '../testing/harness.ts';
import { SAMPLES } from '../testing/samples.ts';

const CORE = '/api/v1/namespaces/default';
const DEPLOYMENTS = '/apis/apps/v1/namespaces/default/deployments';
const MERGE = 'application/merge-patch+json';

let api: Harness;
before(async () => {
  api = await Harness.start();
});
after(() => api.stop());

const apply = (path: string, manager: string, body: object) =>
  api.ask(`PATCH ${path}?fieldManager=${manager}`, { type: 'application/apply-patch+yaml', body });
const patch = (path: string, body: object, type = MERGE) => api.ask(`PATCH ${path}`, { type, body });
const managersOf = ({ metadata }: KubeObject) =>
  metadata.managedFields?.map(({ manager, subresource = '' }) => `${manager}/${subresource}`).sort();

function deployment(name: string, container = {}, spec = {}) {
  const labels = { app: name };
  const template = { metadata: { labels }, spec: { containers: [{ name: 'c', image: 'i', ...container }] } };
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name },
    spec: { selector: { matchLabels: labels }, template, ...spec },
  };
}

function volume(name: string, claimRef: object) {
  const { spec } = SAMPLES['persistentvolumes'] as { spec: object };
  return { apiVersion: 'v1', kind: 'PersistentVolume', metadata: { name }, spec: { ...spec, claimRef } };
}

test("the fields of a volume's claimRef have their own managers", async () => {
  const path = '/api/v1/persistentvolumes/bound';
  const wanted = volume('bound', { namespace: 'default', name: 'claim' });
  await apply(path, 'me', wanted);
  await patch(path, { spec: { claimRef: { uid: 'u' } } });
  const { code, json } = await apply(path, 'me', wanted);
  assert.deepEqual([code, json.spec.claimRef], [200, { namespace: 'default', name: 'claim', uid: 'u' }]);
});

test('managed fields that an earlier version stored, with claimRef as one field, still apply', async () => {
  const wanted = volume('old', { namespace: 'default', name: 'claim' });
  const fieldsV1 = { 'f:metadata': { 'f:labels': { 'f:a': {} } }, 'f:spec': { 'f:claimRef': {} } };
  const managedFields = [
    { manager: 'me', operation: 'Apply', apiVersion: 'v1', fieldsType: 'FieldsV1', fieldsV1 },
  ];
  await api.make('/api/v1/persistentvolumes', { ...wanted, metadata: { name: 'old', labels: { a: 'b' } } });
  await patch('/api/v1/persistentvolumes/old', { metadata: { managedFields } });
  const { code, json } = await apply('/api/v1/persistentvolumes/old', 'me', wanted);
  assert.deepEqual([code, json.metadata.labels, json.spec.claimRef], [200, undefined, wanted.spec.claimRef]);
});

test('the creator of an object does not own a zero value', async () => {
  const policies = '/apis/networking.k8s.io/v1/namespaces/default/networkpolicies';
  const policy = (podSelector: object) => ({
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: { name: 'p' },
    spec: { podSelector },
  });
  await api.make(policies, policy({}));
  assert.equal((await apply(`${policies}/p`, 'me', policy({ matchLabels: { a: 'b' } }))).code, 200);
});

test('adding a zero value is not a change, and a JSON patch can refer to one', async () => {
  const { metadata } = await api.make(DEPLOYMENTS, deployment('zeros'));
  const same = await api.ask(`PUT ${DEPLOYMENTS}/zeros`, { body: deployment('zeros', { resources: {} }) });
  assert.equal(same.json.metadata.resourceVersion, metadata.resourceVersion);
  const operation = {
    op: 'add',
    path: '/spec/template/spec/containers/0/resources/limits',
    value: { cpu: '1' },
  };
  const { json } = await patch(`${DEPLOYMENTS}/zeros`, [operation], 'application/json-patch+json');
  assert.deepEqual(json.spec.template.spec.containers[0].resources, { limits: { cpu: '1' } });
});

test('list elements with the same keys are owned together, and an apply must not contain any', async () => {
  const env = [
    { name: 'A', value: '1' },
    { name: 'A', value: '2' },
  ];
  const twice = deployment('twice', { env, ports: [{ containerPort: 80 }, { containerPort: 80 }] });
  await api.make(DEPLOYMENTS, twice);
  const rejected = await apply(`${DEPLOYMENTS}/twice`, 'me', twice);
  assert.equal(rejected.code, 500);
  assert.match(rejected.json.message, /errors:\n.*\.env: duplicate entries.*\n.*\.ports: duplicate entries/);
  const kept = await apply(`${DEPLOYMENTS}/twice`, 'me', deployment('twice'));
  assert.deepEqual(kept.json.spec.template.spec.containers[0].env, env);
});

test('a manager that scales an object takes over its replica count, unless it scales to zero', async () => {
  await apply(`${DEPLOYMENTS}/scaled`, 'me', deployment('scaled', {}, { replicas: 2 }));
  const managers = async () => managersOf((await api.ask(`GET ${DEPLOYMENTS}/scaled`)).json);
  await patch(`${DEPLOYMENTS}/scaled/scale`, { spec: { replicas: 3 } });
  assert.deepEqual(await managers(), ['me/', 'test/scale']);
  await patch(`${DEPLOYMENTS}/scaled/scale`, { spec: { replicas: 0 } });
  assert.deepEqual(await managers(), ['me/']);
});

test('an empty list clears the managed fields', async () => {
  await api.make(`${CORE}/configmaps`, { metadata: { name: 'cleared' }, data: { a: 'b' } });
  const { json } = await patch(`${CORE}/configmaps/cleared`, { metadata: { managedFields: [] } });
  assert.equal(managersOf(json), undefined);
});

test('a field whose feature gate is off is dropped', async () => {
  const lease = { metadata: { name: 'l' }, spec: { holderIdentity: 'a', preferredHolder: 'b' } };
  const { spec } = await api.make('/apis/coordination.k8s.io/v1/namespaces/default/leases', lease);
  assert.deepEqual(spec, { holderIdentity: 'a' });
});

test('a kind without a desired state keeps the generation that it was created with', async () => {
  const metadata = { name: 'seven', generation: 7, finalizers: ['example.com/a'] };
  assert.equal((await api.make(`${CORE}/configmaps`, { metadata })).metadata.generation, 7);
  assert.equal((await api.ask(`DELETE ${CORE}/configmaps/seven`)).json.metadata.generation, 8);
});

test("a patch with another object's UID is invalid, and an update with one is a conflict", async () => {
  await api.plant(ConfigMap, { metadata: { name: 'uid', namespace: 'default', uid: 'a' } });
  const body = { metadata: { name: 'uid', uid: 'b' } };
  assert.equal((await patch(`${CORE}/configmaps/uid`, body)).code, 422);
  assert.equal((await api.ask(`PUT ${CORE}/configmaps/uid`, { body })).code, 409);
});

test('a custom resource keeps 64-bit integers exactly, through later writes and in YAML', async () => {
  const schema = {
    openAPIV3Schema: {
      type: 'object',
      properties: {
        n: { type: 'integer', minimum: 0 },
        m: { type: 'integer' },
        list: { type: 'array', items: { type: 'string' } },
      },
    },
  };
  await api.make('/apis/apiextensions.k8s.io/v1/customresourcedefinitions', {
    metadata: { name: 'ws.example.com' },
    spec: {
      group: 'example.com',
      scope: 'Cluster',
      names: { kind: 'W', plural: 'ws' },
      versions: [{ name: 'v1', served: true, storage: true, schema }],
    },
  });
  const path = '/apis/example.com/v1/ws';
  await eventually('the resource is served', async () => (await api.ask(`GET ${path}`)).code === 200);
  const bytes = Buffer.from(
    '{apiVersion: example.com/v1, kind: W, metadata: {name: w}, "n": 9223372036854775807}',
  );
  assert.equal((await api.ask(`POST ${path}`, { bytes, type: 'application/yaml' })).code, 201);
  const { text } = await api.ask(`PATCH ${path}/w?pretty=true`, {
    bytes: Buffer.from('{"m":-1767225600123456789}'),
    type: MERGE,
  });
  assert.match(text, /"n": ?9223372036854775807\b/);
  assert.match(text, /"m": ?-1767225600123456789\b/);
  await patch(`${path}/w`, { list: [] });
  assert.equal(
    (await patch(`${path}/w`, { list: null })).json.list,
    undefined,
    'an empty list can be removed',
  );
  const yaml = await api.ask(`GET ${path}/w`, { headers: { accept: 'application/yaml' } });
  assert.match(yaml.text, /: 9223372036854775807\n/);
});

test('a built-in field rejects an integer that would be rounded', async () => {
  const jobs = '/apis/batch/v1/namespaces/default/jobs';
  await api.make(jobs, { metadata: { name: 'j' }, ...SAMPLES['jobs.batch'] });
  const bytes = Buffer.from('{"spec":{"activeDeadlineSeconds":9223372036854775807}}');
  const { code, json } = await api.ask(`PATCH ${jobs}/j`, { bytes, type: MERGE });
  assert.equal(code, 422);
  assert.match(json.message, /cannot store 9223372036854775807 exactly in spec\.activeDeadlineSeconds/);
});
