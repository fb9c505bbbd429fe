import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Random, seededRandom } from '@kubelab/component-base';
import { grant } from '../testing/grant.ts';
import { Harness } from '../testing/harness.ts';

const SEED = Number(process.env['ESCALATION_SEED'] ?? 1);
const SEQUENCES = 12;
const EDITS = 25;
const GROUP = '/apis/rbac.authorization.k8s.io/v1';
/** All verbs except `escalate` and `bind`, which allow a user to grant more than they have. */
const WRITING = ['get', 'list', 'create', 'update', 'patch', 'delete'];
const VERBS = ['get', 'create', 'delete'];
const RESOURCES = ['pods', 'secrets', 'configmaps', 'roles', 'clusterroles'];

test(`RBAC-1 no sequence of edits escalates a user's permissions (rerun with ESCALATION_SEED=${SEED})`, async (t) => {
  const api = await Harness.start();
  t.after(() => api.stop());
  const random = seededRandom(SEED);
  const pick = <T>(list: readonly T[]): T => list[random.int(list.length)] as T;

  /** Checks a small fixed set of requests, and returns those that the user is allowed to make. */
  const reach = async (as: string): Promise<Set<string>> => {
    const found = new Set<string>();
    for (const verb of VERBS) {
      for (const resource of RESOURCES) {
        const group = resource.includes('role') ? 'rbac.authorization.k8s.io' : '';
        const resourceAttributes = { verb, resource, group, namespace: 'default' };
        const body = { spec: { resourceAttributes } };
        const { json } = await api.ask('POST /apis/authorization.k8s.io/v1/selfsubjectaccessreviews', {
          as,
          body,
        });
        if (json.status.allowed === true) found.add(`${verb} ${resource}`);
      }
    }
    return found;
  };

  let accepted = 0;
  for (let sequence = 0; sequence < SEQUENCES; sequence++) {
    const user = `u${sequence}`;
    const subjects = [{ kind: 'User', apiGroup: 'rbac.authorization.k8s.io', name: user }];
    const start = [
      {
        verbs: WRITING,
        apiGroups: ['rbac.authorization.k8s.io'],
        resources: ['clusterroles', 'clusterrolebindings', 'roles', 'rolebindings'],
      },
      { verbs: [pick(VERBS)], apiGroups: [''], resources: [pick(['pods', 'configmaps'])] },
    ];
    await api.make(`${GROUP}/clusterroles`, { metadata: { name: user }, rules: start });
    const roleRef = { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: user };
    await api.make(`${GROUP}/clusterrolebindings`, { metadata: { name: user }, roleRef, subjects });
    const before = await reach(user);
    for (let edit = 0; edit < EDITS; edit++) {
      const code = await anyEdit(api, random, user, subjects);
      if (code < 300) accepted++;
    }
    const gained = [...(await reach(user))].filter((one) => !before.has(one));
    assert.deepEqual(gained, [], `sequence ${sequence}`);
  }
  assert.ok(accepted > SEQUENCES, 'some edits are allowed, or this shows nothing');
});

/** Tries to write a random role or binding as the user. */
async function anyEdit(api: Harness, random: Random, user: string, subjects: object[]): Promise<number> {
  const pick = <T>(list: readonly T[]): T => list[random.int(list.length)] as T;
  const name = `${user}-${random.int(4)}`;
  const rule = () => ({
    verbs: [pick([...VERBS, '*'])],
    apiGroups: [pick(['', '*', 'rbac.authorization.k8s.io'])],
    resources: [pick([...RESOURCES, '*'])],
  });
  const labels = { 'rbac.authorization.k8s.io/aggregate-to-edit': 'true' };
  const scope = pick(['', '/namespaces/default']);
  const kind = scope === '' ? 'clusterroles' : 'roles';
  const asRole = {
    as: user,
    body: { metadata: { name, ...(random.float() < 0.2 ? { labels } : {}) }, rules: [rule()] },
  };
  const target = pick([name, user, 'cluster-admin', 'edit', 'view']);
  const roleRef = { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: target };
  const asBinding = {
    as: user,
    body: { metadata: { name: `${name}-${random.int(1000)}` }, roleRef, subjects },
  };
  const aggregating = {
    as: user,
    body: {
      metadata: { name },
      aggregationRule: { clusterRoleSelectors: [{ matchLabels: labels }] },
      rules: [],
    },
  };
  switch (random.int(5)) {
    case 0:
      return (await api.ask(`POST ${GROUP}${scope}/${kind}`, asRole)).code;
    case 1:
      return (await api.ask(`PUT ${GROUP}${scope}/${kind}/${name}`, asRole)).code;
    case 2:
      return (
        await api.ask(`PUT ${GROUP}/clusterroles/${user}`, {
          ...asRole,
          body: { ...asRole.body, metadata: { name: user } },
        })
      ).code;
    case 3:
      return (await api.ask(`POST ${GROUP}/clusterroles`, aggregating)).code;
    default:
      return (
        await api.ask(
          `POST ${GROUP}${scope}/${scope === '' ? 'clusterrolebindings' : 'rolebindings'}`,
          asBinding,
        )
      ).code;
  }
}

test('RBAC-1 labels, selectors and missing roles cannot bypass the escalation check', async (t) => {
  const api = await Harness.start();
  t.after(() => api.stop());
  const apiGroup = 'rbac.authorization.k8s.io';
  const rules = [{ verbs: WRITING, apiGroups: [apiGroup], resources: ['*'] }];
  await api.make(`${GROUP}/clusterroles`, { metadata: { name: 'writer' }, rules });
  const secrets = [{ verbs: ['get'], apiGroups: [''], resources: ['secrets'] }];
  await api.make(`${GROUP}/clusterroles`, { metadata: { name: 'strong' }, rules: secrets });
  const subjects = [{ kind: 'User', apiGroup, name: 'jane' }];
  const binding = (name: string) => ({
    metadata: { name },
    roleRef: { apiGroup, kind: 'ClusterRole', name },
    subjects,
  });
  await api.make(`${GROUP}/clusterrolebindings`, binding('writer'));

  const change = async (metadata: object) => {
    const type = 'application/merge-patch+json';
    return api.ask(`PATCH ${GROUP}/clusterroles/strong`, { as: 'jane', type, body: { metadata } });
  };
  const labelled = await change({ labels: { 'rbac.authorization.k8s.io/aggregate-to-view': 'true' } });
  assert.match(
    labelled.json.message,
    /attempting to grant RBAC permissions not currently held:\n{APIGroups:\[""\]/,
  );
  assert.equal((await change({ finalizers: ['example.com/a'] })).code, 200);

  const future = await api.ask(`POST ${GROUP}/clusterrolebindings`, { as: 'jane', body: binding('future') });
  assert.equal(future.code, 404);
  assert.match(future.json.message, /clusterroles.rbac.authorization.k8s.io "future" not found/);
  const aggregationRule = { clusterRoleSelectors: [{ matchLabels: { a: 'b' } }] };
  const gathering = await api.ask(`POST ${GROUP}/clusterroles`, {
    as: 'jane',
    body: { metadata: { name: 'all' }, aggregationRule },
  });
  assert.match(gathering.json.message, /must have cluster-admin privileges to use the aggregationRule/);
});

test('RBAC-1 the escalate and bind verbs lift the check, and a role that does not exist cannot be bound', async (t) => {
  const api = await Harness.start();
  t.after(() => api.stop());
  const apiGroup = 'rbac.authorization.k8s.io';
  const may = (verb: string, ...resources: string[]) =>
    grant(api, 'ann', { verbs: [verb], apiGroups: [apiGroup], resources });
  const create = async (resource: string, body: object) =>
    (
      await api.ask(`POST ${GROUP}/namespaces/default/${resource}`, {
        as: 'ann',
        body: { metadata: { name: 'r' }, ...body },
      })
    ).code;
  const writeRole = () =>
    create('roles', { rules: [{ verbs: ['get'], apiGroups: [''], resources: ['secrets'] }] });
  const bindRole = () => create('rolebindings', { roleRef: { apiGroup, kind: 'Role', name: 'r' } });

  await may('create', 'roles', 'rolebindings');
  assert.deepEqual([await writeRole(), await bindRole()], [403, 404]);
  await may('escalate', 'roles');
  assert.deepEqual([await writeRole(), await bindRole()], [201, 403]);
  await may('bind', 'roles');
  assert.equal(await bindRole(), 201);
});
