import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { Harness } from '../testing/harness.ts';

const CRDS = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
const BOXES = '/apis/example.com/v1/boxes';
const properties = {
  size: { type: 'integer', minimum: 0 },
  status: { type: 'object', default: { phase: 'New' }, properties: { phase: { type: 'string' } } },
};
const schema = { openAPIV3Schema: { type: 'object', properties } };
let api: Harness;

before(async () => {
  api = await Harness.start();
  const versions = [{ name: 'v1', served: true, storage: true, schema, subresources: { status: {} } }];
  const spec = { group: 'example.com', scope: 'Cluster', names: { plural: 'boxes', kind: 'Box' }, versions };
  await api.make(CRDS, { metadata: { name: 'boxes.example.com' }, spec });
  await eventually('boxes', async () => (await api.ask(`GET ${BOXES}`)).code === 200);
});
after(() => api.stop());

const box = (name: string) => ({ apiVersion: 'example.com/v1', kind: 'Box', metadata: { name } });

test('a new object has the default status', async () => {
  assert.deepEqual((await api.make(BOXES, box('new'))).status, { phase: 'New' });
});

test('a 64-bit integer keeps its digits', async () => {
  const bytes = Buffer.from(
    JSON.stringify({ ...box('large'), size: 0 }).replace(':0', ':9223372036854775807'),
  );
  assert.match((await api.ask(`POST ${BOXES}`, { bytes })).text, /"size":9223372036854775807/);
});

test('an apply to the status does not own metadata', async () => {
  await api.make(BOXES, box('applied'));
  const body = { ...box(''), metadata: { name: 'applied', labels: { a: 'b' } }, status: { phase: 'Open' } };
  const type = 'application/apply-patch+yaml';
  const { json } = await api.ask(`PATCH ${BOXES}/applied/status?fieldManager=m&force=true`, { body, type });
  assert.deepEqual(json.metadata.managedFields[0].fieldsV1, { 'f:status': { 'f:phase': {} } });
});

test('a change of the definition ends the open watches', async () => {
  const watch = await api.raw(`GET ${BOXES}?watch=true`);
  assert.equal(api.server.objects.cache.watcherCount, 1, watch.kind);
  const body = { spec: { names: { shortNames: ['bx'] } } };
  await api.ask(`PATCH ${CRDS}/boxes.example.com`, { body, type: 'application/merge-patch+json' });
  await eventually('the watch has ended', () => api.server.objects.cache.watcherCount === 0);
});

test('errors and discovery documents are YAML if the client asks for that', async () => {
  const headers = { accept: 'application/yaml' };
  assert.match((await api.ask(`GET ${BOXES}/none`, { headers })).text, /^reason: NotFound$/m);
  assert.match((await api.ask('GET /apis/example.com/v1', { headers })).text, /^kind: APIResourceList$/m);
});

test("deleting a definition with a built-in resource's name leaves the built-in objects alone", async () => {
  const name = 'customresourcedefinitions.apiextensions.k8s.io';
  const metadata = { name, annotations: { 'api-approved.kubernetes.io': 'unapproved' } };
  const names = { plural: 'customresourcedefinitions', kind: 'Double' };
  const versions = [{ name: 'v1', served: true, storage: true, schema }];
  await api.make(CRDS, {
    metadata,
    spec: { group: 'apiextensions.k8s.io', scope: 'Cluster', names, versions },
  });
  await eventually('it is established', async () =>
    (await api.ask(`GET ${CRDS}/${name}`)).text.includes('Established'),
  );
  await api.ask(`DELETE ${CRDS}/${name}`);
  await eventually('it is deleted', async () => (await api.ask(`GET ${CRDS}/${name}`)).code === 404);
  assert.equal((await api.ask(`GET ${CRDS}/boxes.example.com`)).code, 200);
});

test('a custom resource is not served in a built-in group and version', async () => {
  const metadata = {
    name: 'nets.networking.k8s.io',
    annotations: { 'api-approved.kubernetes.io': 'unapproved' },
  };
  const versions = ['v1', 'v9'].map((name) => ({ name, served: true, storage: name === 'v1', schema }));
  const names = { plural: 'nets', kind: 'Net' };
  await api.make(CRDS, { metadata, spec: { group: 'networking.k8s.io', scope: 'Cluster', names, versions } });
  await eventually('v9', async () => (await api.ask('GET /apis/networking.k8s.io/v9/nets')).code === 200);
  assert.equal((await api.ask('GET /apis/networking.k8s.io/v1/nets')).code, 404);
});
