import assert from 'node:assert/strict';
import { test } from 'node:test';
import { grant } from '../testing/grant.ts';
import { asNode, Harness, pod } from '../testing/harness.ts';

const NS = '/api/v1/namespaces/ns';

test('KUBELET-1 NodeRestriction limits a kubelet even if RBAC allows it everything', async (t) => {
  const api = await Harness.start();
  t.after(() => api.stop());
  await api.namespace('ns');
  await grant(api, 'system:node:a', { verbs: ['*'], apiGroups: ['*'], resources: ['*'] });
  const send = (line: string, body?: object) =>
    api.ask(line, {
      as: asNode('a'),
      body,
      ...(line.startsWith('PATCH') && { type: 'application/merge-patch+json' }),
    });
  const named = (name: string, rest: object = {}) => ({ metadata: { name }, ...rest });
  const node = (labels: object) => ({ metadata: { name: 'a', labels } });

  const registered = await send('POST /api/v1/nodes', node({ 'node-role.kubernetes.io/control-plane': '' }));
  assert.match(registered.json.message, /not allowed to set the following labels: node-role/);
  const { uid } = (await send('POST /api/v1/nodes', node({ 'node.kubernetes.io/pool': 'x', plain: 'x' })))
    .json.metadata;
  await api.make(`${NS}/pods`, pod('p', { nodeName: 'a' }));
  const claim = named('data', {
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
  });
  await api.make(`${NS}/persistentvolumeclaims`, claim);

  const owner = { apiVersion: 'v1', kind: 'Node', name: 'a', uid, controller: true };
  const mirror = (ownerReferences: object[], spec: object = {}) =>
    pod(
      'static',
      { nodeName: 'a', ...spec },
      { annotations: { 'kubernetes.io/config.mirror': 'x' }, ownerReferences },
    );
  const extendedResourceClaimStatus = { resourceClaimName: 'x', requestMappings: [] };
  const cases: readonly (readonly [line: string, body: object | undefined, message: RegExp])[] = [
    ['DELETE /api/v1/nodes/a', undefined, /not allowed to delete itself/],
    ['PATCH /api/v1/nodes/a', { metadata: { ownerReferences: [owner] } }, /update its ownerReferences/],
    [`PATCH ${NS}/pods/p`, { metadata: { labels: { a: 'b' } } }, /can only create and delete mirror pods/],
    [`PATCH ${NS}/pods/p/ephemeralcontainers`, {}, /unexpected pod subresource/],
    [
      `PATCH ${NS}/pods/p/status`,
      { status: { resourceClaimStatuses: [{ name: 'x' }] } },
      /cannot update resource claim/,
    ],
    [
      `PATCH ${NS}/pods/p/status`,
      { status: { extendedResourceClaimStatus } },
      /cannot update extended resource claim/,
    ],
    [
      `POST ${NS}/pods`,
      mirror([owner, { ...owner, uid: 'x', controller: false }]),
      /a single owner reference/,
    ],
    [`POST ${NS}/pods`, mirror([{ ...owner, controller: false }]), /a controller owner reference/],
    [`POST ${NS}/pods`, mirror([{ ...owner, blockOwnerDeletion: true }]), /must not set blockOwnerDeletion/],
    [
      `POST ${NS}/pods`,
      mirror([owner], { volumes: [{ name: 'v', persistentVolumeClaim: { claimName: 'data' } }] }),
      /reference persistentvolumeclaims/,
    ],
    [
      `POST ${NS}/serviceaccounts/default/token`,
      { spec: { boundObjectRef: { apiVersion: 'v1', kind: 'Pod', name: 'p' } } },
      /without a uid/,
    ],
    [
      `PATCH ${NS}/persistentvolumeclaims/data`,
      { metadata: { labels: { a: 'b' } } },
      /may only update PVC status/,
    ],
    [
      'POST /apis/coordination.k8s.io/v1/namespaces/ns/leases',
      named('a'),
      /only access leases in the "kube-node-lease"/,
    ],
    [
      'POST /apis/storage.k8s.io/v1/csinodes',
      named('b', { spec: { drivers: [] } }),
      /same name as the requesting node/,
    ],
  ];
  for (const [line, body, message] of cases) {
    const { code, json } = await send(line, body);
    assert.match(json.message ?? 'accepted', message, line);
    assert.equal(code, 403, line);
  }
  assert.equal((await send(`POST ${NS}/pods`, mirror([owner]))).code, 201);
  assert.equal(
    (await send('POST /apis/storage.k8s.io/v1/csinodes', named('a', { spec: { drivers: [] } }))).code,
    201,
  );
});
