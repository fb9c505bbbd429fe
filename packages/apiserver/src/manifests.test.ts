/** Tests manifests like those in tutorials, charts and client libraries. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Harness } from './testing/harness.ts';

let api: Harness;

before(async () => {
  api = await Harness.start();
  await api.make('/api/v1/namespaces/default/serviceaccounts', { metadata: { name: 'default' } });
});
after(() => api.stop());

test("a StatefulSet's containers can mount the volumes from its volumeClaimTemplates", async () => {
  const set = (mounted: string) => ({
    metadata: { name: 'web' },
    spec: {
      selector: { matchLabels: { app: 'nginx' } },
      serviceName: 'nginx',
      template: {
        metadata: { labels: { app: 'nginx' } },
        spec: {
          containers: [
            { name: 'nginx', image: 'nginx', volumeMounts: [{ name: mounted, mountPath: '/data' }] },
          ],
        },
      },
      volumeClaimTemplates: [
        {
          metadata: { name: 'www' },
          spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
        },
      ],
    },
  });
  const path = '/apis/apps/v1/namespaces/default/statefulsets';
  const refused = await api.ask(`POST ${path}`, { body: set('other') });
  assert.match(refused.json.message, /volumeMounts\[0\]\.name: Not found: "other"/);
  await api.make(path, set('www'));
});

test('the namespace of a cluster-scoped object is ignored in POST and PUT', async () => {
  const path = '/apis/rbac.authorization.k8s.io/v1/clusterroles';
  const role = { metadata: { name: 'reader', namespace: 'default' }, rules: [] };
  const made = await api.make(path, role);
  assert.equal(made.metadata.namespace, undefined);
  const put = await api.ask(`PUT ${path}/reader`, { body: role });
  assert.deepEqual([put.code, put.json.metadata.namespace], [200, undefined]);
});

test("the values of a pod's matchLabelKeys are merged into its selectors only once", async () => {
  const term = { labelSelector: { matchLabels: { app: 'web' } }, topologyKey: 'kubernetes.io/hostname' };
  const labels = { app: 'web', hash: 'abc', tier: 'front' };
  const keyed = { ...term, matchLabelKeys: ['hash', 'absent'], mismatchLabelKeys: ['tier'] };
  const spec = {
    containers: [{ name: 'c', image: 'nginx' }],
    affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [keyed] } },
    topologySpreadConstraints: [
      { ...term, maxSkew: 1, whenUnsatisfiable: 'DoNotSchedule', matchLabelKeys: ['hash'] },
    ],
  };
  const path = '/api/v1/namespaces/default/pods';
  const made = await api.make(path, { metadata: { name: 'keyed', labels }, spec });
  const [required] = made.spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution;
  assert.deepEqual(required.labelSelector.matchExpressions, [
    { key: 'hash', operator: 'In', values: ['abc'] },
    { key: 'tier', operator: 'NotIn', values: ['front'] },
  ]);
  const [spread] = made.spec.topologySpreadConstraints;
  assert.deepEqual(spread.labelSelector.matchExpressions, [{ key: 'hash', operator: 'In', values: ['abc'] }]);
  const again = await api.ask(`PUT ${path}/keyed`, { body: made });
  assert.deepEqual(again.json.spec, made.spec);
});

test('a Service with an IP family that the cluster lacks gets a field error', async () => {
  const path = '/api/v1/namespaces/default/services';
  const service = (spec: object) => ({
    metadata: { name: 'dual' },
    spec: { ports: [{ port: 80 }], ...spec },
  });
  const cases: [object, RegExp][] = [
    [
      { ipFamilyPolicy: 'RequireDualStack' },
      /spec\.ipFamilyPolicy: .*not configured for dual-stack services/,
    ],
    [{ ipFamilies: ['IPv6'] }, /spec\.ipFamilies\[0\]: .*not configured on this cluster/],
    [{ clusterIP: 'fd00::1' }, /spec\.clusterIPs\[0\]: .*IPv6 is not configured on this cluster/],
  ];
  for (const [spec, message] of cases) {
    const refused = await api.ask(`POST ${path}`, { body: service({ selector: { a: 'b' }, ...spec }) });
    assert.equal(refused.code, 422);
    assert.match(refused.json.message, message);
  }
  const preferred = await api.make(path, service({ ipFamilyPolicy: 'PreferDualStack' }));
  assert.deepEqual([preferred.spec.ipFamilies, preferred.spec.ipFamilyPolicy], [['IPv4'], 'PreferDualStack']);
});

test('a new PodDisruptionBudget has a status with zero counts', async () => {
  const budget = {
    metadata: { name: 'b' },
    spec: { minAvailable: 1, selector: { matchLabels: { a: 'b' } } },
  };
  const made = await api.make('/apis/policy/v1/namespaces/default/poddisruptionbudgets', budget);
  assert.deepEqual(made.status, {
    currentHealthy: 0,
    desiredHealthy: 0,
    disruptionsAllowed: 0,
    expectedPods: 0,
  });
});
