import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fileWith } from '../testing/files.ts';
import { Harness } from '../testing/harness.ts';
import { Abac } from './abac.ts';

test('ABAC reads policies in the old format, a wildcard excludes anonymous requests, and health checks need a policy', async (t) => {
  const lines = [
    { namespace: 'default' },
    { kind: 'Policy', spec: { user: '*', nonResourcePath: '/version' } },
  ];
  const file = fileWith(lines.map((line) => JSON.stringify(line)).join('\n'));
  const api = await Harness.start({
    flags: { 'authorization-mode': 'ABAC', 'authorization-policy-file': file },
  });
  t.after(() => api.stop());
  const cases = [
    ['/apis/apps/v1/namespaces/default/deployments', 'ann', 200],
    ['/api/v1/namespaces/kube-system/pods', 'ann', 403],
    ['/version', 'ann', 200],
    ['/version', null, 403],
    ['/healthz', 'ann', 403],
  ] as const;
  for (const [path, as, code] of cases) assert.equal((await api.ask(`GET ${path}`, { as })).code, code, path);
});

test('an ABAC policy applies only to its user, group, verbs and paths, and an invalid line is an error', async (t) => {
  const specs = [
    { user: 'ann', group: 'dev', namespace: 'default', resource: 'configmaps', readonly: true },
    { user: 'ann', nonResourcePath: '/api*' },
    { namespace: '*', resource: '*', apiGroup: '*' },
    { user: '*', resource: 'selfsubjectrulesreviews', apiGroup: 'authorization.k8s.io' },
  ];
  const text = `# comment\n\n${specs.map((spec) => JSON.stringify({ kind: 'Policy', spec })).join('\n')}`;
  const api = await Harness.start({
    flags: { 'authorization-mode': 'ABAC', 'authorization-policy-file': fileWith(text) },
  });
  t.after(() => api.stop());
  const ann = { name: 'ann', groups: ['dev'] };
  const maps = '/api/v1/namespaces/default/configmaps';
  const cases = [
    [`GET ${maps}`, ann, 200],
    [`DELETE ${maps}`, ann, 403],
    [`GET ${maps}`, 'ann', 403],
    [`GET ${maps}`, { name: 'bob', groups: ['dev'] }, 403],
    ['GET /apis', 'ann', 200],
    ['GET /version', 'ann', 403],
  ] as const;
  for (const [line, as, code] of cases)
    assert.equal((await api.ask(line, { as })).code, code, `${line} ${JSON.stringify(as)}`);
  const { status } = await api.make(
    '/apis/authorization.k8s.io/v1/selfsubjectrulesreviews',
    { spec: { namespace: 'default' } },
    { as: ann },
  );
  assert.deepEqual(status.resourceRules, [
    { verbs: ['get', 'list', 'watch'], apiGroups: [''], resources: ['configmaps'] },
  ]);
  assert.throws(() => new Abac(`${text}\n{"kind": "Policy"}`), /line 7/);
});
