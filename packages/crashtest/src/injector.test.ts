import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ConfigMap } from '@kubelab/api';
import { encodeProtobuf, protobufBody, protobufOf } from '@kubelab/api/server';
import type { Names } from './core/names.ts';
import { parseRequest } from './core/wire.ts';
import { Injector } from './injector.ts';
import type { Observer } from './observer.ts';

function setUp() {
  const [changes, deleted]: [object[], string[]] = [[], []];
  const observer = {
    changes,
    typeOf: async () => ConfigMap,
    catchUp: async () => undefined,
    client: { delete: async (_type: unknown, { name }: { name: string }) => deleted.push(name) },
  };
  const injector = new Injector(undefined, observer as unknown as Observer, {} as Names, () => undefined);
  const write = (path: string, answer: Uint8Array | undefined, change?: object) =>
    injector.onWrite(parseRequest('PATCH', path), Buffer.from('{}'), async () => {
      if (change !== undefined) changes.push(change);
      return { code: 200, body: Buffer.from(answer ?? []) };
    });
  return { injector, write, deleted };
}

test('a write is attributed to the operator even if the response is a PartialObjectMetadata', async () => {
  const { injector, write } = setUp();
  const object = { metadata: { namespace: 'default', name: 'db', resourceVersion: '7' } };
  const type = { apiVersion: 'meta.k8s.io/v1', kind: 'PartialObjectMetadata' };
  const answer = protobufBody(type, encodeProtobuf('v1.PartialObjectMetadata', object));
  const change = { resource: 'configmaps', type: 'MODIFIED', object };
  await write('/api/v1/namespaces/default/configmaps/db', answer, change);
  assert.deepEqual(injector.writes, [{ change, subresource: '', isGuarded: false, followsError: false }]);
});

test("after an injected crash, only the operator's Leases that have a holder and an expiry time are deleted", async () => {
  const { injector, write, deleted } = setUp();
  const held = { holderIdentity: 'a', leaseDurationSeconds: 15, renewTime: '2026-01-01T00:00:00.000000Z' };
  for (const [name, spec] of [
    ['leader', held],
    ['empty', {}],
    ['mutex', { holderIdentity: 'a' }],
    ['released', held],
    ['released', { ...held, holderIdentity: '' }],
  ] as const) {
    const lease = { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata: { name }, spec };
    await write(`/apis/coordination.k8s.io/v1/namespaces/default/leases/${name}`, protobufOf(lease));
  }
  await injector.removeLocks();
  assert.deepEqual(deleted, ['leader']);
});

test('a watch with sendInitialEvents is never considered lagging, because it starts with the current state', () => {
  const { injector } = setUp();
  injector.revision = 9;
  const isBehind = (query: string) =>
    injector.isBehind(parseRequest('GET', `/api/v1/pods?watch=true&resourceVersion=5${query}`));
  const queries = ['', '&sendInitialEvents=false', '&sendInitialEvents=true'];
  assert.deepEqual(queries.map(isBehind), [true, true, false]);
});
