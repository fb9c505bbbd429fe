import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ClusterRole } from '@kubelab/api';
import { objectOf, type Objects, valueOf } from '@kubelab/lab/saves';
import { testPlan } from '@kubelab/lab/testing';
import { withInstalledObjects } from './installed-objects.ts';

const LAB = { plan: testPlan({}) };
const [PUBLISHER, DNS, OWN] = ['kubelab:publisher', 'system:kube-dns', 'own'].map(
  (name) => `/registry/clusterroles/${name}`,
) as [string, string, string];
const stored = (name: string, fields = {}) => ({ value: valueOf({ metadata: { name }, ...fields }) });
const rulesOf = (objects: Objects, key: string) => objectOf<ClusterRole>(objects.get(key))?.rules ?? [];

/** The roles of a lab that has just started. */
const TODAY = await withInstalledObjects(LAB, new Map(), new Map());

test("an old save gets today's roles and rules, and a second reset changes nothing", async () => {
  const saved = new Map(TODAY);
  saved.delete(PUBLISHER);
  saved.set(DNS, stored('system:kube-dns', { rules: rulesOf(TODAY, DNS).slice(0, 1) }));

  const first = await withInstalledObjects(LAB, saved, TODAY);
  assert.deepEqual(first.get(PUBLISHER), TODAY.get(PUBLISHER));
  assert.ok(rulesOf(first, DNS).length > 1);
  assert.ok((await withInstalledObjects(LAB, saved, saved)).has(PUBLISHER), 'while an old API server runs');
  assert.deepEqual(await withInstalledObjects(LAB, saved, first), first);
});

test("a reset still takes back the user's roles and rules, and keeps a saved role that opts out", async () => {
  const wide = { apiGroups: ['*'], resources: ['*'], verbs: ['*'] };
  const live = new Map([...TODAY, [OWN, stored('own')], [DNS, stored('system:kube-dns', { rules: [wide] })]]);
  const annotations = { 'rbac.authorization.kubernetes.io/autoupdate': 'false' };
  const saved = new Map([
    ...TODAY,
    [PUBLISHER, stored('', { metadata: { name: 'kubelab:publisher', annotations } })],
  ]);

  assert.deepEqual(await withInstalledObjects(LAB, saved, live), saved);
});

test('the built-in IngressClass is kept only while the add-on is on', async () => {
  const key = '/registry/ingressclasses/kubelab';
  const keeps = async (ingress: boolean) =>
    (
      await withInstalledObjects(
        { plan: { ...LAB.plan, addons: { ingress } } },
        TODAY,
        new Map([...TODAY, [key, stored('kubelab')]]),
      )
    ).has(key);
  assert.deepEqual([await keeps(true), await keeps(false)], [true, false]);
});

test("an old save gets the APIServices of today's built-in versions, and keeps the user's", async () => {
  const services = (names: Record<string, string>) =>
    Object.entries(names).map(([name, automanaged]) => {
      const metadata = { name, labels: { 'kube-aggregator.kubernetes.io/automanaged': automanaged } };
      return [`/registry/apiregistration.k8s.io/apiservices/${name}`, stored(name, { metadata })] as const;
    });
  const saved = new Map([...TODAY, ...services({ 'v1beta1.storage.k8s.io': 'onstart', 'v1.a.io': 'true' })]);
  const live = new Map([
    ...TODAY,
    ...services({ 'v1.storagemigration.k8s.io': 'onstart', 'v1.b.io': 'true' }),
  ]);

  assert.deepEqual(
    await withInstalledObjects(LAB, saved, live),
    new Map([...TODAY, ...services({ 'v1.storagemigration.k8s.io': 'onstart', 'v1.a.io': 'true' })]),
  );
});
