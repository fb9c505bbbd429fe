import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { KubeObject } from '../meta.ts';
import { findResource, kindFor, resources, type ServedResource, storageKey } from '../scheme.ts';
import { aggregatedDiscovery, apiGroup, apiGroupList, apiResourceList, compareVersions } from './index.ts';

interface Discovery {
  apiVersion: string;
  items: { metadata: { name?: string }; versions: { version: string; resources: Entry[] }[] }[];
}
interface Entry {
  resource: string;
  responseKind: object;
  scope: string;
  singularResource: string;
  verbs: string[];
  shortNames?: string[];
  categories?: string[];
  subresources?: { subresource: string; responseKind: object; verbs: string[] }[];
}

function entriesOf(base: 'core' | 'apis'): Entry[] {
  const { items } = aggregatedDiscovery(base) as Discovery;
  return items.flatMap((item) => item.versions.flatMap((v) => v.resources));
}

describe('aggregated discovery', () => {
  test('the core group has no name, and describes pods with everything that kubectl needs', () => {
    const core = aggregatedDiscovery('core') as Discovery;
    assert.equal(core.apiVersion, 'apidiscovery.k8s.io/v2');
    assert.deepEqual(
      core.items.map((item) => item.metadata),
      [{}],
    );
    const { subresources, ...pods } = entriesOf('core').find((e) => e.resource === 'pods') ?? {
      subresources: [],
    };
    assert.deepEqual(pods, {
      resource: 'pods',
      responseKind: { group: '', version: 'v1', kind: 'Pod' },
      scope: 'Namespaced',
      singularResource: 'pod',
      verbs: ['create', 'delete', 'deletecollection', 'get', 'list', 'patch', 'update', 'watch'],
      shortNames: ['po'],
      categories: ['all'],
    });
    const eviction = { group: 'policy', version: 'v1', kind: 'Eviction' };
    assert.deepEqual(
      subresources?.find((s) => s.subresource === 'eviction'),
      { subresource: 'eviction', responseKind: eviction, verbs: ['create'] },
    );
  });

  test('the "all" category has the same ten resources as upstream', () => {
    const all = [...entriesOf('core'), ...entriesOf('apis')].filter((e) => e.categories?.includes('all'));
    assert.deepEqual(all.map((e) => e.resource).sort(), [
      'cronjobs',
      'daemonsets',
      'deployments',
      'horizontalpodautoscalers',
      'jobs',
      'pods',
      'replicasets',
      'replicationcontrollers',
      'services',
      'statefulsets',
    ]);
  });

  test('no two resources share a short name', () => {
    const names = [...entriesOf('core'), ...entriesOf('apis')].flatMap((e) => e.shortNames ?? []);
    assert.equal(new Set(names).size, names.length);
  });
});

test('API versions sort by Kubernetes priority: GA, then beta, then alpha, with higher numbers first', () => {
  const versions = ['v1alpha1', 'foo1', 'v1', 'v10', 'v2beta1', 'v11alpha2', 'v2', 'v3beta1', 'v1beta2'];
  const inOrder = ['v10', 'v2', 'v1', 'v3beta1', 'v2beta1', 'v1beta2', 'v11alpha2', 'v1alpha1', 'foo1'];
  assert.deepEqual(versions.sort(compareVersions), inOrder);
});

describe('legacy discovery', () => {
  test('groups come in upstream’s order, with a preferred version', () => {
    const { groups } = apiGroupList() as { groups: { name: string; preferredVersion: object }[] };
    assert.deepEqual(groups[0], {
      name: 'apiregistration.k8s.io',
      versions: [{ groupVersion: 'apiregistration.k8s.io/v1', version: 'v1' }],
      preferredVersion: { groupVersion: 'apiregistration.k8s.io/v1', version: 'v1' },
    });
    assert.equal(new Set(groups.map((g) => g.name)).size, groups.length);
  });

  test('returns a discovery document for a known group, and undefined for an unknown group', () => {
    assert.deepEqual(apiGroup('policy'), {
      kind: 'APIGroup',
      apiVersion: 'v1',
      name: 'policy',
      versions: [{ groupVersion: 'policy/v1', version: 'v1' }],
      preferredVersion: { groupVersion: 'policy/v1', version: 'v1' },
    });
    assert.equal(apiGroup('example.com'), undefined);
    assert.equal(apiResourceList('policy/v1beta1'), undefined);
  });

  test('v1 lists pods/eviction with the policy group, as kubectl drain requires', () => {
    const { resources: rows } = apiResourceList('v1') as { resources: { name: string }[] };
    assert.deepEqual(
      rows.find((r) => r.name === 'pods/eviction'),
      {
        name: 'pods/eviction',
        singularName: '',
        namespaced: true,
        group: 'policy',
        version: 'v1',
        kind: 'Eviction',
        verbs: ['create'],
      },
    );
    assert.ok(rows.some((r) => r.name === 'pods/exec'));
  });
});

test('the storage version hash is computed from the storage version', () => {
  const hashOf = (resource: ServedResource): string | undefined => {
    const { resources: rows } = apiResourceList(resource.apiVersion, [resource]) as {
      resources: { storageVersionHash?: string }[];
    };
    return rows[0]?.storageVersionHash;
  };
  const pods = findResource('', 'v1', 'pods');
  const autoscalers = findResource('autoscaling', 'v1', 'horizontalpodautoscalers');
  const bindings = findResource('', 'v1', 'bindings');
  assert.ok(pods && autoscalers && bindings);
  const same = (objects: readonly KubeObject[]): readonly KubeObject[] => objects;
  const conversion = { sinceRevision: 0, fromStored: same, toStored: (object: KubeObject) => object };
  assert.equal(hashOf(pods), 'xPOwRZ+Yhw8=');
  const storedAsV2 = { ...conversion, storedApiVersion: 'autoscaling/v2' };
  assert.equal(hashOf({ ...autoscalers, conversion: storedAsV2 }), 'qwQve8ut294=');
  assert.equal(hashOf(bindings), undefined);
});

describe('the scheme', () => {
  test('finds each resource by its path and by its kind', () => {
    for (const r of resources) {
      assert.equal(findResource(r.group, r.version, r.resource), r);
      assert.equal(kindFor(r.apiVersion, r.kind), r);
    }
  });

  const keys: [gvr: [string, string, string], namespace: string | undefined, name: string, key: string][] = [
    [['', 'v1', 'pods'], 'default', 'web', '/registry/pods/default/web'],
    [['', 'v1', 'services'], 'default', 'web', '/registry/services/specs/default/web'],
    [['', 'v1', 'endpoints'], 'default', 'web', '/registry/services/endpoints/default/web'],
    [['', 'v1', 'nodes'], undefined, 'node-1', '/registry/minions/node-1'],
    [['', 'v1', 'replicationcontrollers'], 'a', 'b', '/registry/controllers/a/b'],
    [['networking.k8s.io', 'v1', 'ingresses'], 'a', 'b', '/registry/ingress/a/b'],
    [['apps', 'v1', 'deployments'], 'a', 'b', '/registry/deployments/a/b'],
    [['coordination.k8s.io', 'v1', 'leases'], 'a', 'b', '/registry/leases/a/b'],
    [['rbac.authorization.k8s.io', 'v1', 'clusterroles'], undefined, 'b', '/registry/clusterroles/b'],
  ];
  for (const [gvr, namespace, name, key] of keys) {
    test(`stores ${gvr[2]} under upstream's key ${key}`, () => {
      const resource = findResource(...gvr);
      assert.ok(resource);
      assert.equal(storageKey(resource, namespace, name), key);
    });
  }

  test('no two stored resources share a key prefix', () => {
    const ranges = resources.filter((r) => r.isStored).map((r) => `${r.storagePrefix}/`);
    for (const a of ranges)
      assert.deepEqual(
        ranges.filter((b) => b.startsWith(a)),
        [a],
      );
  });
});
