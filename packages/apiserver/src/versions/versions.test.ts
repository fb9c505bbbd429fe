import { deepEqual, equal, match, ok, throws } from 'node:assert/strict';
import { resources } from '@kubelab/api/server';
import { longTest, test } from '@kubelab/component-base/testing';
import { Harness } from '../testing/harness.ts';
import { enabledResources } from './runtime-config.ts';

const served = (settings: readonly string[]): Set<string> =>
  new Set(enabledResources(settings).map(({ apiVersion }) => apiVersion));

test('the API server serves stable versions by default, and alpha and beta versions only if they are enabled', () => {
  equal(served([]).has('resource.k8s.io/v1'), true);
  equal(served([]).has('resource.k8s.io/v1beta2'), false);
  equal(served(['api/beta=true']).has('resource.k8s.io/v1beta2'), true);
  equal(served(['api/beta=true', 'resource.k8s.io/v1beta2=false']).has('resource.k8s.io/v1beta2'), false);
  equal(served(['api/all=false', 'v1']).has('apps/v1'), false);
  equal(served(['api/all=false', 'v1']).has('v1'), true);
  throws(() => served(['nothing/v1=true']), /unknown api groups nothing\/v1/);
  throws(() => served(['api/all=perhaps']), /must be true or false/);
});

test('serves an object in every enabled version, and stores it in one', async (t) => {
  const api = await Harness.start({
    flags: { 'runtime-config': ['resource.k8s.io/v1beta2'] },
  });
  t.after(() => api.stop());
  const path = (version: string): string =>
    `/apis/resource.k8s.io/${version}/namespaces/default/resourceclaims`;
  const created = await api.ask(`POST ${path('v1beta2')}`, {
    body: {
      apiVersion: 'resource.k8s.io/v1beta2',
      kind: 'ResourceClaim',
      metadata: { name: 'gpu' },
      spec: { devices: { requests: [{ name: 'one', exactly: { deviceClassName: 'gpu' } }] } },
    },
  });
  equal(created.code, 201, created.text);
  equal(created.json.apiVersion, 'resource.k8s.io/v1beta2');
  equal(created.json.spec.devices.requests[0].exactly.deviceClassName, 'gpu');
  match(created.warnings.join(), /deprecated|^$/);

  const current = await api.ask(`GET ${path('v1')}/gpu`);
  equal(current.json.apiVersion, 'resource.k8s.io/v1');
  equal(current.json.spec.devices.requests[0].exactly.deviceClassName, 'gpu');
  const other = await api.ask(`GET ${path('v1beta2')}`);
  equal(other.json.apiVersion, 'resource.k8s.io/v1beta2');
  equal(other.json.items[0].spec.devices.requests[0].exactly.deviceClassName, 'gpu');

  const patched = await api.ask(`PATCH ${path('v1beta2')}/gpu`, {
    type: 'application/merge-patch+json',
    body: { metadata: { labels: { a: 'b' } } },
  });
  equal(patched.code, 200, patched.text);
  deepEqual((await api.ask(`GET ${path('v1')}/gpu`)).json.metadata.labels, { a: 'b' });
  const groups = await api.ask('GET /apis/resource.k8s.io');
  deepEqual(
    groups.json.versions.map(({ version }: { version: string }) => version),
    ['v1', 'v1beta2'],
  );
});

longTest('OpenAPI describes all served versions, including alpha and beta ones', async (t) => {
  const api = await Harness.start({ flags: { 'runtime-config': ['api/all=true'] } });
  t.after(() => api.stop());
  const { paths } = (await api.ask('GET /openapi/v3')).json as {
    paths: Record<string, { serverRelativeURL: string }>;
  };
  for (const { serverRelativeURL } of Object.values(paths)) {
    equal((await api.ask(`GET ${serverRelativeURL}`)).code, 200, serverRelativeURL);
  }
  equal(paths['version']?.serverRelativeURL, '/openapi/v3/version');
  const described = (await api.ask('GET /openapi/v3/version')).json.components.schemas;
  deepEqual(
    described['io.k8s.apimachinery.pkg.version.Info'].required,
    Object.keys((await api.ask('GET /version')).json),
  );
  const types = { accept: 'application/com.github.proto-openapi.spec.v2@v1.0+protobuf' };
  equal((await api.ask('GET /openapi/v2', { headers: types })).code, 200);
  equal((await api.ask('GET /openapi/v2')).json.swagger, '2.0');
});

test('pod groups are validated once their version is enabled', async (t) => {
  const api = await Harness.start({ flags: { 'runtime-config': ['scheduling.k8s.io/v1alpha3=true'] } });
  t.after(() => api.stop());
  await api.namespace('ns');
  const path = '/apis/scheduling.k8s.io/v1alpha3/namespaces/ns';
  const gang = (minCount: number) => ({ schedulingPolicy: { gang: { minCount } } });
  const group = await api.make(`${path}/podgroups`, { metadata: { name: 'g' }, spec: gang(2) });
  const none = await api.ask(`POST ${path}/podgroups`, { body: { metadata: { name: 'none' }, spec: {} } });
  match(none.json.message, /spec\.schedulingPolicy: Invalid value: .*one of: `basic`, `gang`/);
  const put = (spec: object) => api.ask(`PUT ${path}/podgroups/g`, { body: { ...group, spec } });
  const changed = await put({ schedulingPolicy: { basic: {} } });
  match(changed.json.message, /spec\.schedulingPolicy\.basic: Invalid value: null: field is immutable/);
  deepEqual((await put(gang(3))).json.spec, { ...gang(3), disruptionMode: { single: {} } });
  const podGroupTemplates = [{ name: 'a', ...gang(-1) }];
  const body = { metadata: { name: 'w' }, spec: { podGroupTemplates } };
  const small = await api.ask(`POST ${path}/workloads`, { body });
  match(small.json.message, /gang\.minCount: Invalid value: -1: must be greater than or equal to 1/);
});

const QUICK = ['v1', 'apps/v1', 'api/all'];

for (const off of new Set([...resources.map(({ apiVersion }) => apiVersion), 'api/all']))
  (QUICK.includes(off) ? test : longTest)(
    `with ${off}=false the server starts, hides that version and serves the others`,
    async (t) => {
      const api = await Harness.start({ flags: { 'runtime-config': [`${off}=false`] } });
      t.after(() => api.stop());
      const ready = await api.ask('GET /readyz');
      equal(ready.code, 200, ready.text);
      const isOff = (apiVersion: string) => off === apiVersion || off === 'api/all';
      for (const { apiVersion, group, resource } of resources.filter(({ isStored }) => isStored)) {
        const { code } = await api.ask(`GET /${group === '' ? 'api' : 'apis'}/${apiVersion}/${resource}`);
        equal(code, isOff(apiVersion) ? 404 : 200, resource);
      }
      if (isOff('v1')) return;
      const specs = {
        serviceaccounts: undefined,
        services: { ports: [{ port: 80 }] },
        persistentvolumeclaims: {
          accessModes: ['ReadWriteOnce'],
          resources: { requests: { storage: '1Mi' } },
        },
        pods: { serviceAccountName: 'x', containers: [{ name: 'c', image: 'web' }] },
      };
      for (const [resource, spec] of Object.entries(specs)) {
        const path = `/api/v1/namespaces/default/${resource}`;
        const created = await api.ask(`POST ${path}`, { body: { metadata: { name: 'x' }, spec } });
        equal(created.code, 201, created.text);
      }
      equal((await api.ask('DELETE /api/v1/namespaces/default/services/x')).code, 200);
      equal((await api.ask('GET /api/v1/pods', { as: 'nobody' })).code, 403);
    },
  );

test('--runtime-config accepts every spelling of the core group', () => {
  const core = enabledResources(['api/all=false', 'v1=true']);
  ok(core.length > 0);
  for (const setting of ['api/v1', 'api/v1=', '/v1=true'])
    deepEqual(enabledResources(['api/all=false', 'api/legacy=false', setting]), core);
});
