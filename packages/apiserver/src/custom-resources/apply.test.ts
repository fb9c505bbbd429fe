import assert from 'node:assert/strict';
import { after, before, suite, test } from 'node:test';
import type { CustomResourceDefinition, KubeObject } from '@kubelab/api';
import {
  addDefinition,
  applyServerSide,
  removeDefinition,
  type ServedResource,
  trackCreate,
} from '@kubelab/api/server';
import { servedKind } from './served-kind.ts';

const text = { type: 'string' };
const schema = {
  type: 'object',
  properties: {
    spec: {
      type: 'object',
      'x-kubernetes-preserve-unknown-fields': true,
      properties: {
        tags: { type: 'array', items: text, 'x-kubernetes-list-type': 'set' },
        shelves: {
          type: 'array',
          'x-kubernetes-list-type': 'map',
          'x-kubernetes-list-map-keys': ['name', 'side'],
          items: {
            type: 'object',
            properties: { name: text, side: { ...text, default: 'left' }, size: text },
          },
        },
      },
    },
  },
};

suite('server-side apply to custom resources', () => {
  let boxes: ServedResource;
  let definitions: readonly string[] = [];

  test('a set with duplicates is owned like any other, so that validation can report them', () => {
    const box = { metadata: { name: 'b' }, spec: { tags: ['a', 'a', 'a'] } } as KubeObject & { spec: object };
    const [entry] = trackCreate(boxes, box, { manager: 'me', subresource: '', nowText: '' });
    assert.deepEqual(entry?.fieldsV1, { 'f:spec': { '.': {}, 'f:tags': { '.': {}, 'v:"a"': {} } } });
  });

  before(() => {
    const crd = {
      metadata: { name: 'boxes.example.com', uid: 'apply-test', generation: 1 },
      spec: {
        group: 'example.com',
        scope: 'Cluster',
        names: { plural: 'boxes', kind: 'Box' },
        versions: [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: schema } }],
      },
    } as unknown as CustomResourceDefinition;
    const kind = servedKind(crd, 1, () => Promise.reject(new Error('no webhook')));
    for (const [name, make] of kind.definitions) addDefinition(name, make);
    definitions = [...kind.definitions.keys()];
    const [served] = kind.resources;
    assert.ok(served);
    boxes = served;
  });
  after(() => {
    for (const name of definitions) removeDefinition(name);
  });

  const apply = (live: KubeObject | undefined, manager: string, spec: object): KubeObject => {
    const patch = { apiVersion: 'example.com/v1', kind: 'Box', metadata: { name: 'a' }, spec };
    const options = { manager, force: false, subresource: '', nowText: '2026-01-01T00:00:00Z' };
    return applyServerSide(boxes, live, patch, options).object;
  };
  const specOf = (object: KubeObject): unknown => (object as KubeObject & { spec: unknown }).spec;

  test("server-side apply stores the fields under x-kubernetes-preserve-unknown-fields, and tracks each one's owner", () => {
    const one = apply(undefined, 'one', { free: { a: 1, list: [1] }, plain: true });
    const two = apply(one, 'two', { free: { b: 2 } });
    assert.deepEqual(specOf(two), { free: { a: 1, list: [1], b: 2 }, plain: true });
    assert.throws(() => apply(two, 'two', { free: { a: 3 } }), /conflict with "one": \.spec\.free\.a$/);
    assert.deepEqual(specOf(apply(two, 'one', { plain: true })), { free: { b: 2 }, plain: true });
  });

  test('an omitted list key takes its default value', () => {
    const one = apply(undefined, 'one', { shelves: [{ name: 'x', side: 'left', size: '1' }] });
    const two = apply(one, 'two', { shelves: [{ name: 'x' }, { name: 'x', side: 'right' }] });
    const { shelves } = specOf(two) as { shelves: object[] };
    assert.deepEqual(shelves.length, 2);
    assert.throws(
      () => apply(undefined, 'one', { shelves: [{ name: 'x' }, { name: 'x', side: 'left' }] }),
      /^ApiError: failed to create typed patch object \(\/a; example.com\/v1, Kind=Box\): \.spec\.shelves: duplicate entries for key \[name="x",side="left"\]$/,
    );
  });

  test("removing a list's last element removes the list", () => {
    const one = apply(undefined, 'one', { tags: ['a', 'b'] });
    assert.deepEqual(specOf(apply(one, 'one', { other: 1 })), { other: 1 });
  });
});
