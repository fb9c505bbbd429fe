import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fileWith } from '../testing/files.ts';
import { Harness } from '../testing/harness.ts';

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
