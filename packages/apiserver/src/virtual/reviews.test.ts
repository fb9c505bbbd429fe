import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Harness } from '../testing/harness.ts';

test('a SelfSubjectRulesReview reports when its list is incomplete', async (t) => {
  const api = await Harness.start();
  t.after(() => api.stop());
  const statusFor = async (as: string | { name: string; groups: string[] }) => {
    const body = { spec: { namespace: 'default' } };
    const path = 'POST /apis/authorization.k8s.io/v1/selfsubjectrulesreviews';
    return (await api.ask(path, { as, body })).json.status;
  };
  assert.equal((await statusFor('jane')).incomplete, false);
  const node = await statusFor({ name: 'system:node:n1', groups: ['system:nodes'] });
  assert.equal(node.incomplete, true);
  assert.equal(node.evaluationError, 'node authorizer does not support user rule resolution');
});

test('access reviews support selectors, and errors name the invalid field', async (t) => {
  const api = await Harness.start();
  t.after(() => api.stop());
  const review = async (kind: string, spec: object, namespace = '') => {
    const at = namespace === '' ? kind : `namespaces/${namespace}/${kind}`;
    return api.ask(`POST /apis/authorization.k8s.io/v1/${at}`, { body: { spec } });
  };
  const node = { user: 'system:node:n1', groups: ['system:nodes'] };
  const list = { verb: 'list', resource: 'pods', version: 'v1' };
  const allowed = async (fieldSelector: object) =>
    (await review('subjectaccessreviews', { ...node, resourceAttributes: { ...list, fieldSelector } })).json
      .status.allowed;
  const key = 'spec.nodeName';
  assert.equal(await allowed({ requirements: [{ key, operator: 'In', values: ['n1'] }] }), true);
  assert.equal(await allowed({ requirements: [{ key, operator: 'In', values: ['n2'] }] }), false);
  assert.equal(await allowed({ rawSelector: 'spec.nodeName=n1' }), true);

  const nothing = await review('subjectaccessreviews', {});
  assert.equal(nothing.code, 422);
  assert.match(nothing.json.message, /must specify one of: `resourceAttributes`, `nonResourceAttributes`/);
  assert.match(
    nothing.json.message,
    /spec.user: Invalid value: "": at least one of user or group must be specified/,
  );
  const both = await review('subjectaccessreviews', {
    ...node,
    resourceAttributes: {
      ...list,
      labelSelector: { rawSelector: 'a', requirements: [{ key: 'a', operator: 'In' }] },
    },
  });
  assert.match(both.json.message, /may not specified at the same time as requirements/);
  assert.match(both.json.message, /requirements\[0\].values: Required value: must be specified/);

  const local = (namespace: string) =>
    review('localsubjectaccessreviews', { ...node, resourceAttributes: { ...list, namespace } }, 'default');
  assert.equal((await local('default')).code, 201);
  assert.match((await local('other')).json.message, /Invalid value: "other": must match metadata.namespace/);
});
