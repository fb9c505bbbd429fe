import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Harness } from '../testing/harness.ts';

test('admission accepts proxy requests, whose options have no metadata', async (t) => {
  const api = await Harness.start({
    flags: { 'enable-admission-plugins': ['DenyServiceExternalIPs', 'NamespaceExists'] },
  });
  t.after(() => api.stop());
  await api.make('/api/v1/nodes', { metadata: { name: 'n' } });
  await api.make('/api/v1/namespaces/default/services', {
    metadata: { name: 's' },
    spec: { ports: [{ port: 80 }] },
  });
  // Admission runs before the proxy looks up a backend, so the test needs no real backends. The query string
  // is meant for the backend, so the API server must not validate `dryRun`.
  const service = await api.ask('GET /api/v1/namespaces/default/services/s/proxy/a?dryRun=maybe');
  assert.match(service.json.message, /no endpoints available/);
  const as = { name: 'system:node:n', groups: ['system:nodes', 'system:masters'] };
  assert.match((await api.ask('GET /api/v1/nodes/n/proxy/', { as })).json.message, /no preferred addresses/);
});
