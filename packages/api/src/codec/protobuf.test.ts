import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import * as fc from 'fast-check';
import { ApiError } from '../errors.ts';
import type { StatefulSet } from '../generated/types.ts';
import type { KubeObject } from '../meta.ts';
import { definitionNames, definitionOf } from '../schema/table.ts';
import { everyResource, type ServedResource } from '../scheme.ts';
import { anyObject, randomFrom } from '../testing/index.ts';
import {
  encodeProtobuf,
  encodeProtobufItem,
  LIST_MESSAGE,
  messageOfItem,
  protobufBody,
  protobufListHead,
} from './encode-protobuf.ts';
import { decodeObject } from './index.ts';
import { decodeProtobuf } from './protobuf.ts';
import { messageNames, protobufMessage } from './protobuf-table.ts';

const PROTOBUF = 'application/vnd.kubernetes.protobuf';
fc.configureGlobal({ seed: 1 });

function decoded(resource: ServedResource, random: (below: number) => number): KubeObject | undefined {
  const { schema, apiVersion, kind } = resource;
  const body = { ...anyObject(schema, random, 0), apiVersion, kind };
  try {
    return decodeObject(Buffer.from(JSON.stringify(body)), 'application/json', { into: resource }).object;
  } catch (error) {
    if (error instanceof ApiError && error.code === 400) return undefined;
    throw error;
  }
}

describe('protobuf and JSON encode the same content', () => {
  test('random objects of every kind except CRDs survive a protobuf round trip', async () => {
    // Skip CRDs, because random ones have strings where a schema, boolean or list is required. The next test
    // covers valid CRDs.
    const kinds = everyResource.filter(({ kind }) => kind !== 'CustomResourceDefinition');
    let objectCount = 0;
    await fc.assert(
      fc.property(fc.nat(), fc.constantFrom(...kinds), (seed, resource) => {
        const object = decoded(resource, randomFrom(seed));
        if (object === undefined) return;
        objectCount += 1;
        // Protobuf cannot express an empty list.
        if (object.metadata.managedFields?.length === 0) delete object.metadata.managedFields;
        // As in upstream, the protobuf form of a claim template has no apiVersion or kind.
        for (const claim of (object as StatefulSet).spec?.volumeClaimTemplates ?? []) {
          delete claim.kind;
          delete claim.apiVersion;
        }
        const body = protobufBody(resource, encodeProtobuf(resource.schema, object));
        const back = decodeObject(body, PROTOBUF, { into: resource });
        assert.deepEqual(back, { object, unknown: [] });
      }),
      { numRuns: 600 },
    );
    assert.ok(objectCount > 150, `only ${objectCount} objects were sound`);
  });

  test('a CRD with every form of schema survives a protobuf round trip', () => {
    const resource = everyResource.find(({ kind }) => kind === 'CustomResourceDefinition');
    assert.ok(resource !== undefined);
    const openAPIV3Schema = {
      type: 'object',
      properties: {
        any: { 'x-kubernetes-preserve-unknown-fields': true },
        list: { type: 'array', items: { type: 'number', minimum: -0.5, default: 0 } },
        open: { type: 'object', additionalProperties: true },
        map: { type: 'object', additionalProperties: { type: 'string', enum: ['a', null] } },
        port: { 'x-kubernetes-int-or-string': true, default: { deep: [1, 'two'] } },
      },
      'x-kubernetes-validations': [{ rule: 'self.port != 1' }],
    };
    const version = { name: 'v1', served: true, storage: true, schema: { openAPIV3Schema } };
    const names = { plural: 'dogs', kind: 'Dog' };
    const spec = { group: 'pets.io', names, scope: 'Namespaced', versions: [version] };
    const json = Buffer.from(JSON.stringify({ metadata: { name: 'dogs.pets.io' }, spec }));
    const { object } = decodeObject(json, undefined, { into: resource });
    const body = protobufBody(resource, encodeProtobuf(resource.schema, object));
    assert.deepEqual(decodeObject(body, PROTOBUF, { into: resource }).object, object);
  });
});

test('every field of every definition has a protobuf field number', () => {
  const nameOfFields = (message: string): string[] =>
    (protobufMessage(message)?.descending ?? []).flatMap(({ name, type }) =>
      name === '' ? nameOfFields(type) : [name],
    );
  for (const name of definitionNames()) {
    if (name === 'Info') continue; // The /version response only exists as JSON.
    const missing = [...definitionOf(name).fields.keys()].filter(
      (field) => field !== 'kind' && field !== 'apiVersion' && !nameOfFields(name).includes(field),
    );
    assert.deepEqual(missing, [], name);
  }
});

test('all list kinds use the same field numbers for metadata and items', () => {
  for (const name of messageNames.filter((each) => /^[A-Z]\w+[a-z]List$/.test(each))) {
    if (!definitionOf(name).fields.has('items')) continue;
    const fields = protobufMessage(name)?.descending.map(({ number, name: json }) => [number, json]);
    assert.deepEqual(
      fields,
      protobufMessage(LIST_MESSAGE)?.descending.map(({ number, name: json }) => [number, json]),
      name,
    );
  }
});

test('a protobuf list assembled from separately encoded items equals the list encoded in one step', async () => {
  const type = { apiVersion: 'v1', kind: 'PodList' };
  const metadata = { resourceVersion: '7' };
  await fc.assert(
    fc.property(fc.array(fc.nat({ max: 20_000 })), (lengths) => {
      const pods = lengths.map((length) => ({ metadata: { name: 'x'.repeat(length) } }));
      const items = pods.map((pod) => encodeProtobufItem('Pod', pod));
      assert.deepEqual(
        Buffer.concat([protobufListHead(type, metadata, items), ...items]),
        protobufBody(type, encodeProtobuf('PodList', { metadata, items: pods })),
      );
      assert.deepEqual(
        items.map(messageOfItem),
        pods.map((pod) => encodeProtobuf('Pod', pod)),
      );
    }),
  );
});

test('integers, strings and times round-trip at the limits of their range', () => {
  const numbers = [0, 1, 127, 128, 2 ** 28 - 1, 2 ** 31, 2 ** 49, Number.MAX_SAFE_INTEGER, -1, -(2 ** 31)];
  for (const generation of numbers) {
    const bytes = encodeProtobuf('ObjectMeta', { generation });
    assert.deepEqual(decodeProtobuf('ObjectMeta', bytes), { generation });
  }
  for (const name of ['', 'é', 'a'.repeat(23), 'ü'.repeat(23), '語'.repeat(200), 'x'.repeat(100_000)])
    assert.deepEqual(decodeProtobuf('ObjectMeta', encodeProtobuf('ObjectMeta', { name })), { name });
  const spec = { renewTime: '1969-12-31T23:59:58.000001Z', acquireTime: '2026-02-03T04:05:06.789012Z' };
  assert.deepEqual(decodeProtobuf('LeaseSpec', encodeProtobuf('LeaseSpec', spec)), spec);
});

test('random bytes are rejected without a crash', async () => {
  const kinds = everyResource.filter(({ isStored }) => isStored);
  await fc.assert(
    fc.property(
      fc.nat(),
      fc.constantFrom(...kinds),
      fc.uint8Array({ maxLength: 200 }),
      (seed, resource, noise) => {
        const random = randomFrom(seed);
        const sound = encodeProtobuf(resource.schema, decoded(resource, random) ?? {});
        const damaged = Buffer.from(sound);
        for (let i = 0; i < 4 && damaged.length > 0; i++) damaged[random(damaged.length)] = random(256);
        for (const message of [noise, damaged]) {
          try {
            decodeObject(protobufBody(resource, message), PROTOBUF, { into: resource });
          } catch (error) {
            assert.ok(error instanceof ApiError && error.code === 400, String(error));
          }
        }
      },
    ),
    { numRuns: 400 },
  );
});
