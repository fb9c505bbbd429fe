import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { KubeObject } from '@kubelab/api';
import { encodeProtobuf, objectOfProtobuf, protobufBody } from '@kubelab/api/server';
import { eventually } from '@kubelab/component-base/testing';
import { wholeBody } from './core/large-body.ts';
import type { ApiResponse } from './request/messages.ts';
import { Harness } from './testing/harness.ts';

const TYPE = 'application/vnd.kubernetes.protobuf';
const CONFIG_MAPS = '/api/v1/namespaces/default/configmaps';
const DOGS = '/apis/pets.io/v1/namespaces/default/dogs';
const METADATA = ';as=PartialObjectMetadata;g=meta.k8s.io;v=v1';

let api: Harness;

before(async () => {
  api = await Harness.start();
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
  await api.make('/apis/apiextensions.k8s.io/v1/customresourcedefinitions', {
    metadata: { name: 'dogs.pets.io' },
    spec: {
      group: 'pets.io',
      scope: 'Namespaced',
      names: { plural: 'dogs', kind: 'Dog' },
      versions: [{ name: 'v1', served: true, storage: true, schema }],
    },
  });
  await eventually('dogs are served', async () => (await api.ask(`GET ${DOGS}`)).code === 200);
  await api.make(DOGS, { apiVersion: 'pets.io/v1', kind: 'Dog', metadata: { name: 'rex' } });
});
after(() => api.stop());

function read(response: ApiResponse): {
  type: string | undefined;
  object: KubeObject & Record<string, unknown>;
} {
  assert.equal(response.kind, 'body');
  if (response.kind !== 'body') throw new Error('no body');
  const object = objectOfProtobuf(wholeBody(response.body)) ?? {};
  return { type: response.headers['content-type'], object: object as KubeObject & Record<string, unknown> };
}

test('an object sent as protobuf can be read as protobuf or JSON', async () => {
  const type = { apiVersion: 'v1', kind: 'ConfigMap' };
  const bytes = protobufBody(
    type,
    encodeProtobuf('ConfigMap', { metadata: { name: 'a' }, data: { k: 'v' } }),
  );
  const created = read(
    await api.raw(`POST ${CONFIG_MAPS}`, { bytes, type: TYPE, headers: { accept: `${TYPE}, */*` } }),
  );
  assert.equal(created.type, TYPE);
  assert.deepEqual(created.object['data'], { k: 'v' });
  const { json } = await api.ask(`GET ${CONFIG_MAPS}/a`);
  assert.deepEqual(created.object, json);
});

test('lists, metadata lists and errors are returned as protobuf', async () => {
  const json = await api.ask('GET /api/v1/namespaces');
  const list = read(await api.raw('GET /api/v1/namespaces', { headers: { accept: TYPE } })).object;
  const items = json.json.items as KubeObject[];
  assert.ok(items.length > 3);
  assert.deepEqual(
    list['items'],
    items.map(({ kind: _, apiVersion: __, ...rest }) => rest),
  );
  assert.equal(list.kind, 'NamespaceList');

  const refused = read(await api.raw(`GET ${CONFIG_MAPS}/none`, { headers: { accept: TYPE } }));
  assert.equal(refused.type, TYPE);
  assert.equal(refused.object['reason'], 'NotFound');
});

test('custom resources can be read as protobuf only in the form of PartialObjectMetadata', async () => {
  const headers = { accept: TYPE };
  const refused = await api.raw(`GET ${DOGS}/rex`, { headers });
  assert.equal(refused.code, 406);
  assert.equal(
    (await api.ask(`GET ${DOGS}/rex`, { headers: { accept: `${TYPE},application/json` } })).json.kind,
    'Dog',
  );
  const sent = await api.ask(`POST ${DOGS}`, { bytes: Buffer.from('k8s\0'), type: TYPE });
  assert.equal(sent.code, 415);
  const metadata = await api.raw(`GET ${DOGS}/rex`, { headers: { accept: TYPE + METADATA } });
  assert.equal(metadata.kind === 'body' && metadata.headers['content-type'], TYPE);
  assert.ok(
    metadata.kind === 'body' && Buffer.from(wholeBody(metadata.body)).includes('PartialObjectMetadata'),
  );
});

test('a SelfSubjectAccessReview request that only accepts a Table gets 406', async () => {
  const path = '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews';
  const body = { spec: { nonResourceAttributes: { path: '/', verb: 'get' } } };
  const table = 'application/json;as=Table;v=v1;g=meta.k8s.io';
  assert.equal((await api.ask(`POST ${path}`, { body, headers: { accept: table } })).code, 406);
  const either = await api.ask(`POST ${path}`, { body, headers: { accept: `${table},application/json` } });
  assert.equal(either.json.kind, 'SelfSubjectAccessReview');
});

test('a protobuf watch sends length-delimited events that each contain a complete encoded object', async () => {
  const version = (await api.ask(`GET ${CONFIG_MAPS}`)).json.metadata.resourceVersion;
  const response = await api.raw(`GET ${CONFIG_MAPS}?watch=1&resourceVersion=${version}`, {
    headers: { accept: TYPE },
  });
  assert.equal(response.kind, 'watch');
  if (response.kind !== 'watch') return;
  assert.equal(response.headers['content-type'], `${TYPE};stream=watch`);
  await api.make(CONFIG_MAPS, { metadata: { name: 'watched' } });
  await response.watcher.wait();
  const [event] = response.watcher.take();
  assert.ok(event !== undefined);
  const frame = Buffer.from(response.encoder.frame(event));
  assert.equal(frame.readUInt32BE(), frame.length - 4);
  assert.ok(frame.includes('ADDED'));
  const object = objectOfProtobuf(frame.subarray(frame.indexOf('k8s\0'))) as KubeObject;
  assert.equal(object.metadata.name, 'watched');
  response.watcher.close('stopped');
});

test("watches with the same format share an event's encoded frame, and other formats get their own", async () => {
  const version = (await api.ask(`GET ${CONFIG_MAPS}`)).json.metadata.resourceVersion;
  const forms = [TYPE, TYPE + METADATA, 'application/json', `application/json${METADATA}`];
  const path = `GET ${CONFIG_MAPS}?watch=1&resourceVersion=${version}`;
  const watches = await Promise.all(
    [...forms, ...forms].map((accept) => api.raw(path, { headers: { accept } })),
  );
  await api.make(CONFIG_MAPS, { metadata: { name: 'shared' }, data: { k: 'the content' } });
  const frames: Uint8Array[] = [];
  for (const response of watches) {
    assert.ok(response.kind === 'watch');
    await response.watcher.wait();
    frames.push(...response.watcher.take().map((event) => response.encoder.frame(event)));
    response.watcher.close('stopped');
  }
  for (const [index, form] of forms.entries()) {
    const frame = Buffer.from(frames[index] ?? []);
    assert.equal(frames[index + forms.length], frames[index], form);
    assert.equal(frame.includes('k8s\0'), form.startsWith(TYPE), form);
    assert.equal(frame.includes('the content'), !form.endsWith(METADATA), form);
  }
});
