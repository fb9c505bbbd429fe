import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { asNode, Harness, pod } from '../testing/harness.ts';

let api: Harness;
const RBAC = '/apis/rbac.authorization.k8s.io/v1';

before(async () => {
  api = await Harness.start();
  for (const name of ['a', 'b']) await api.namespace(name);
});
after(() => api.stop());

async function may(
  user: string,
  verb: string,
  resource: string,
  namespace = '',
  group = '',
): Promise<boolean> {
  const spec = { user, resourceAttributes: { verb, resource, namespace, group } };
  return (await api.ask('POST /apis/authorization.k8s.io/v1/subjectaccessreviews', { body: { spec } })).json
    .status.allowed;
}

test('a RoleBinding applies only in its namespace, and a ClusterRoleBinding everywhere', async () => {
  await api.make(`${RBAC}/namespaces/a/rolebindings`, binding('RoleBinding', 'view-a', 'view', 'vera'));
  assert.deepEqual(
    [
      await may('vera', 'get', 'pods', 'a'),
      await may('vera', 'get', 'pods', 'b'),
      await may('vera', 'get', 'secrets', 'a'),
    ],
    [true, false, false],
  );
  await api.make(`${RBAC}/clusterrolebindings`, binding('ClusterRoleBinding', 'edit-all', 'edit', 'ed'));
  assert.deepEqual(
    [
      await may('ed', 'create', 'deployments', 'b', 'apps'),
      await may('ed', 'create', 'rolebindings', 'b', 'rbac.authorization.k8s.io'),
    ],
    [true, false],
  );
});

test("a node's DNS server may watch the ConfigMaps of kube-system, but no others and no Secrets", async () => {
  const watches = (resource: string, namespace: string) =>
    may('system:kube-dns', 'watch', resource, namespace);
  assert.deepEqual(
    [
      await watches('configmaps', 'kube-system'),
      await watches('configmaps', 'a'),
      await watches('secrets', 'kube-system'),
    ],
    [true, false, false],
  );
});

test('a ClusterRole labelled aggregate-to-view is immediately aggregated into the view role', async () => {
  await api.make(`${RBAC}/namespaces/a/rolebindings`, binding('RoleBinding', 'view-agg', 'view', 'agnes'));
  assert.equal(await may('agnes', 'get', 'widgets', 'a', 'example.com'), false);
  const labels = { 'rbac.authorization.k8s.io/aggregate-to-view': 'true' };
  const rules = [{ apiGroups: ['example.com'], resources: ['widgets'], verbs: ['get'] }];
  await api.make(`${RBAC}/clusterroles`, { metadata: { name: 'widget-viewer', labels }, rules });
  assert.equal(await may('agnes', 'get', 'widgets', 'a', 'example.com'), true);
});

test('RBAC-1 users cannot write or bind a role with permissions that they lack', async () => {
  await api.make(`${RBAC}/clusterroles`, {
    metadata: { name: 'role-writer' },
    rules: [{ apiGroups: ['rbac.authorization.k8s.io'], resources: ['roles', 'rolebindings'], verbs: ['*'] }],
  });
  await api.make(`${RBAC}/namespaces/a/rolebindings`, binding('RoleBinding', 'rita', 'role-writer', 'rita'));
  const as = 'rita';
  const secretReader = {
    metadata: { name: 'secret-reader' },
    rules: [{ apiGroups: [''], resources: ['secrets'], verbs: ['get'] }],
  };
  // The verb `*` would include `escalate` and `bind`, so the test lists the other verbs.
  await api.ask(`PATCH ${RBAC}/clusterroles/role-writer`, {
    body: {
      rules: [
        {
          apiGroups: ['rbac.authorization.k8s.io'],
          resources: ['roles', 'rolebindings'],
          verbs: ['get', 'create', 'update', 'patch'],
        },
      ],
    },
    type: 'application/merge-patch+json',
  });
  const refused = await api.ask(`POST ${RBAC}/namespaces/a/roles`, { as, body: secretReader });
  assert.equal(refused.code, 403);
  assert.match(
    refused.json.message,
    /is attempting to grant RBAC permissions not currently held:\n\{APIGroups:\["\S*"\], Resources:\["\w+"\], Verbs:\["\w+"/,
  );
  const bound = await api.ask(`POST ${RBAC}/namespaces/a/rolebindings`, {
    as,
    body: binding('RoleBinding', 'self', 'cluster-admin', 'rita'),
  });
  assert.equal(bound.code, 403);
  const own = {
    metadata: { name: 'same' },
    rules: [{ apiGroups: ['rbac.authorization.k8s.io'], resources: ['roles'], verbs: ['get'] }],
  };
  assert.equal((await api.ask(`POST ${RBAC}/namespaces/a/roles`, { as, body: own })).code, 201);
  const widened = await api.ask(`PATCH ${RBAC}/namespaces/a/roles/same`, {
    as,
    body: { rules: secretReader.rules },
    type: 'application/merge-patch+json',
  });
  assert.equal(widened.code, 403);
});

test('kubectl auth can-i --list shows the rules that apply', async () => {
  const review = await api.ask('POST /apis/authorization.k8s.io/v1/selfsubjectrulesreviews', {
    as: 'vera',
    body: { spec: { namespace: 'a' } },
  });
  assert.ok(
    review.json.status.resourceRules.some((rule: { resources: string[] }) =>
      rule.resources.includes('pods/log'),
    ),
  );
});

function binding(kind: string, name: string, role: string, user: string): object {
  const apiGroup = 'rbac.authorization.k8s.io';
  return {
    kind,
    metadata: { name },
    roleRef: { apiGroup, kind: 'ClusterRole', name: role },
    subjects: [{ apiGroup, kind: 'User', name: user }],
  };
}

test('KUBELET-2 a kubelet can only access objects that belong to its own node', async (t) => {
  const volumes = [
    { name: 's', secret: { secretName: 'mine' } },
    { name: 'c', configMap: { name: 'mine' } },
    { name: 'd', persistentVolumeClaim: { claimName: 'mine' } },
  ];
  const resourceClaims = [{ name: 'r', resourceClaimName: 'mine' }];
  const mine = await api.make(
    '/api/v1/namespaces/a/pods',
    pod('mine', { nodeName: 'node-1', volumes, resourceClaims }),
  );
  const theirs = await api.make(
    '/api/v1/namespaces/a/pods',
    pod('theirs', { nodeName: 'node-2', volumes: [{ name: 's', secret: { secretName: 'theirs' } }] }),
  );
  for (const name of ['mine', 'theirs', 'unrelated']) {
    await api.make('/api/v1/namespaces/a/secrets', { metadata: { name } });
    await api.make('/api/v1/namespaces/a/configmaps', { metadata: { name } });
  }
  const [node] = [
    await api.make('/api/v1/nodes', { metadata: { name: 'node-1' } }, { as: asNode('node-1') }),
    await api.make('/api/v1/nodes', { metadata: { name: 'node-2' } }, { as: asNode('node-2') }),
  ];
  const owner = { apiVersion: 'v1', kind: 'Node', name: 'node-1', uid: node.metadata.uid, controller: true };
  await api.make('/api/v1/namespaces/a/persistentvolumeclaims', {
    metadata: { name: 'grows' },
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
  });
  await api.make(
    '/api/v1/namespaces/a/pods',
    pod('grower', {
      nodeName: 'node-1',
      volumes: [{ name: 'v', persistentVolumeClaim: { claimName: 'grows' } }],
    }),
  );
  const slice = (nodeName: string) => ({
    metadata: { name: `${nodeName}-gpu` },
    spec: {
      driver: 'gpu.example.com',
      nodeName,
      pool: { name: nodeName, generation: 1, resourceSliceCount: 1 },
    },
  });
  const report = (made: { status: object }, phase = 'Running') => ({
    ...made,
    status: { ...made.status, phase },
  });
  const lease = (name: string) => ({
    metadata: { name },
    spec: { holderIdentity: name, leaseDurationSeconds: 40 },
  });
  const mirror = (name: string, spec: object = {}, owners: object = { ownerReferences: [owner] }) =>
    pod(
      name,
      { nodeName: 'node-1', ...spec },
      { annotations: { 'kubernetes.io/config.mirror': 'x' }, ...owners },
    );
  const leases = '/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases';
  const tokenFor = (made: { metadata: { name: string; uid: string } }, uid = made.metadata.uid) => ({
    spec: { boundObjectRef: { apiVersion: 'v1', kind: 'Pod', name: made.metadata.name, uid } },
  });
  const merge = 'application/merge-patch+json';
  const cells: [string, string, object | undefined, number][] = [
    ['reads a secret its pod uses', 'GET /api/v1/namespaces/a/secrets/mine', undefined, 200],
    ["reads a secret of another node's pod", 'GET /api/v1/namespaces/a/secrets/theirs', undefined, 403],
    ['reads a secret that no pod uses', 'GET /api/v1/namespaces/a/secrets/unrelated', undefined, 403],
    ['lists secrets', 'GET /api/v1/namespaces/a/secrets', undefined, 403],
    ['lists all secrets', 'GET /api/v1/secrets', undefined, 403],
    [
      'lists one of its secrets by name',
      'GET /api/v1/namespaces/a/secrets?fieldSelector=metadata.name%3Dmine',
      undefined,
      200,
    ],
    [
      'writes a secret of its own',
      'PUT /api/v1/namespaces/a/secrets/mine',
      { metadata: { name: 'mine' } },
      403,
    ],
    [
      'reads a secret with the same name in another namespace',
      'GET /api/v1/namespaces/b/secrets/mine',
      undefined,
      403,
    ],
    ['reads a config map its pod uses', 'GET /api/v1/namespaces/a/configmaps/mine', undefined, 200],
    ["reads another node's config map", 'GET /api/v1/namespaces/a/configmaps/theirs', undefined, 403],
    [
      "reads its pod's claim, which does not exist",
      'GET /api/v1/namespaces/a/persistentvolumeclaims/mine',
      undefined,
      404,
    ],
    [
      "reads its pod's ResourceClaim, which does not exist",
      'GET /apis/resource.k8s.io/v1/namespaces/a/resourceclaims/mine',
      undefined,
      404,
    ],
    [
      "reads another node's ResourceClaim",
      'GET /apis/resource.k8s.io/v1/namespaces/a/resourceclaims/theirs',
      undefined,
      403,
    ],
    ["reads another node's claim", 'GET /api/v1/namespaces/a/persistentvolumeclaims/theirs', undefined, 403],
    ['lists its pods', 'GET /api/v1/pods?fieldSelector=spec.nodeName%3Dnode-1', undefined, 200],
    ["lists another node's pods", 'GET /api/v1/pods?fieldSelector=spec.nodeName%3Dnode-2', undefined, 403],
    ['lists all pods', 'GET /api/v1/pods', undefined, 403],
    ['reads its pod', 'GET /api/v1/namespaces/a/pods/mine', undefined, 200],
    ["reads another node's pod", 'GET /api/v1/namespaces/a/pods/theirs', undefined, 403],
    ['updates the status of its pod', 'PUT /api/v1/namespaces/a/pods/mine/status', report(mine), 200],
    [
      "updates the status of another node's pod",
      'PUT /api/v1/namespaces/a/pods/theirs/status',
      report(theirs),
      403,
    ],
    ['changes its pod', 'PATCH /api/v1/namespaces/a/pods/mine', { metadata: { labels: { a: 'b' } } }, 403],
    ["deletes another node's pod", 'DELETE /api/v1/namespaces/a/pods/theirs', undefined, 403],
    [
      "evicts another node's pod",
      'POST /api/v1/namespaces/a/pods/theirs/eviction',
      { metadata: { name: 'theirs' } },
      403,
    ],
    ['binds a pod', 'POST /api/v1/namespaces/a/pods/mine/binding', { target: { name: 'node-1' } }, 403],
    ['creates a pod', 'POST /api/v1/namespaces/a/pods', pod('x', { nodeName: 'node-1' }), 403],
    ['creates a mirror pod', 'POST /api/v1/namespaces/a/pods', mirror('m1'), 201],
    [
      'creates a mirror pod on another node',
      'POST /api/v1/namespaces/a/pods',
      mirror('m2', { nodeName: 'node-2' }),
      403,
    ],
    ['creates a mirror pod without an owner', 'POST /api/v1/namespaces/a/pods', mirror('m5', {}, {}), 403],
    [
      'creates a mirror pod owned by an earlier node with the same name',
      'POST /api/v1/namespaces/a/pods',
      mirror('m6', {}, { ownerReferences: [{ ...owner, uid: 'old' }] }),
      403,
    ],
    [
      'creates a mirror pod with a ResourceClaim',
      'POST /api/v1/namespaces/a/pods',
      mirror('m7', { resourceClaims }),
      403,
    ],
    [
      'labels its pod through the status subresource',
      'PATCH /api/v1/namespaces/a/pods/mine/status',
      { metadata: { labels: { a: 'b' } } },
      403,
    ],
    [
      "reports the size of its pod's claim",
      'PATCH /api/v1/namespaces/a/persistentvolumeclaims/grows/status',
      { status: { capacity: { storage: '2Gi' } } },
      200,
    ],
    [
      "reports more than the size of its pod's claim",
      'PATCH /api/v1/namespaces/a/persistentvolumeclaims/grows/status',
      { status: { phase: 'Lost' } },
      403,
    ],
    ['publishes its devices', 'POST /apis/resource.k8s.io/v1/resourceslices', slice('node-1'), 201],
    [
      "publishes another node's devices",
      'POST /apis/resource.k8s.io/v1/resourceslices',
      slice('node-2'),
      403,
    ],
    [
      'requests a token for an audience that its pod does not use',
      'POST /api/v1/namespaces/a/serviceaccounts/default/token',
      { spec: { ...tokenFor(mine).spec, audiences: ['vault'] } },
      403,
    ],
    ['creates a mirror pod with a secret', 'POST /api/v1/namespaces/a/pods', mirror('m3', { volumes }), 403],
    [
      'creates a mirror pod with an account',
      'POST /api/v1/namespaces/a/pods',
      mirror('m4', { serviceAccountName: 'default' }),
      403,
    ],
    [
      'requests a token for its pod',
      'POST /api/v1/namespaces/a/serviceaccounts/default/token',
      tokenFor(mine),
      201,
    ],
    [
      "requests a token for another node's pod",
      'POST /api/v1/namespaces/a/serviceaccounts/default/token',
      tokenFor(theirs),
      403,
    ],
    [
      'requests a token with the wrong pod uid',
      'POST /api/v1/namespaces/a/serviceaccounts/default/token',
      tokenFor(mine, 'x'),
      403,
    ],
    [
      'requests an unbound token',
      'POST /api/v1/namespaces/a/serviceaccounts/default/token',
      { spec: {} },
      403,
    ],
    [
      'requests a token for an unused service account',
      'POST /api/v1/namespaces/b/serviceaccounts/default/token',
      tokenFor(mine),
      403,
    ],
    ['reads its node', 'GET /api/v1/nodes/node-1', undefined, 200],
    [
      'updates the status of its node',
      'PATCH /api/v1/nodes/node-1/status',
      { status: { phase: 'Running' } },
      200,
    ],
    [
      'updates the status of another node',
      'PATCH /api/v1/nodes/node-2/status',
      { status: { phase: 'Running' } },
      403,
    ],
    [
      'labels its node',
      'PATCH /api/v1/nodes/node-1',
      { metadata: { labels: { 'example.com/a': 'b' } } },
      200,
    ],
    [
      'gives its node a role',
      'PATCH /api/v1/nodes/node-1',
      { metadata: { labels: { 'node-role.kubernetes.io/control-plane': '' } } },
      403,
    ],
    [
      'sets a protected label',
      'PATCH /api/v1/nodes/node-1',
      { metadata: { labels: { 'node-restriction.kubernetes.io/a': 'b' } } },
      403,
    ],
    [
      'removes the taints from its node',
      'PATCH /api/v1/nodes/node-1',
      { spec: { taints: [{ key: 'a', effect: 'NoSchedule' }] } },
      403,
    ],
    ['changes another node', 'PATCH /api/v1/nodes/node-2', { metadata: { labels: { a: 'b' } } }, 403],
    ['deletes its node', 'DELETE /api/v1/nodes/node-1', undefined, 403],
    ['creates another node', 'POST /api/v1/nodes', { metadata: { name: 'node-3' } }, 403],
    ['creates its lease', `POST ${leases}`, lease('node-1'), 201],
    ["creates another node's lease", `POST ${leases}`, lease('node-2'), 403],
    ["reads another node's lease", `GET ${leases}/node-2`, undefined, 403],
    [
      'creates a lease in another namespace',
      'POST /apis/coordination.k8s.io/v1/namespaces/a/leases',
      lease('node-1'),
      403,
    ],
    ['reads services', 'GET /api/v1/services', undefined, 200],
    ['reads roles', `GET ${RBAC}/clusterroles`, undefined, 403],
    ['reads deployments', 'GET /apis/apps/v1/deployments', undefined, 403],
    [
      'writes an event',
      'POST /api/v1/namespaces/a/events',
      { metadata: { name: 'e' }, involvedObject: { namespace: 'a', name: 'mine' }, reason: 'Started' },
      201,
    ],
    ['execs into its pod', 'POST /api/v1/namespaces/a/pods/mine/exec', undefined, 403],
    ['impersonates', 'GET /api/v1/namespaces/a', undefined, 403],
  ];
  for (const [what, line, body, code] of cells) {
    await t.test(`KUBELET-2 a kubelet that ${what} gets ${code}`, async () => {
      const type = line.startsWith('PATCH') ? merge : undefined;
      const answer = await api.ask(line, {
        as: asNode('node-1'),
        ...(body === undefined ? {} : { body }),
        ...(type === undefined ? {} : { type }),
      });
      assert.equal(answer.code, code, answer.text);
    });
  }
});

test('KUBELET-2 a kubelet needs both the node user name and the system:nodes group', async () => {
  for (const as of [
    'system:node:node-1',
    { name: 'node-1', groups: ['system:nodes'] },
    { name: 'system:node:', groups: ['system:nodes'] },
  ]) {
    assert.equal((await api.ask('GET /api/v1/nodes/node-1', { as })).code, 403);
  }
});
