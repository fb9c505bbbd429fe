import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { KubeObject } from '@kubelab/api';
import type { DiscoveredResource } from '@kubelab/api/discovery';
import { ignoring, unusedPatterns } from './ignore.ts';

const policies: DiscoveredResource = {
  group: 'networking.k8s.io',
  version: 'v1',
  apiVersion: 'networking.k8s.io/v1',
  resource: 'networkpolicies',
  kind: 'NetworkPolicy',
  namespaced: true,
  singularName: 'networkpolicy',
  shortNames: ['netpol'],
  verbs: [],
  subresources: [],
};
const resources = [policies];

test('a kind to ignore can be specified by any name that kubectl accepts', () => {
  for (const name of [
    'networkpolicies',
    'netpol',
    'networkpolicies.networking.k8s.io',
    'NetworkPolicy.v1.networking.k8s.io',
  ]) {
    const [whole, field] = [
      ignoring([name], () => resources),
      ignoring([`${name}:spec.ingress`], () => resources),
    ];
    assert.ok(whole('NetworkPolicy', '') && field('NetworkPolicy', 'spec.ingress[].ports'), name);
    assert.ok(!whole('Database', 'spec.networkPolicy') && !field('NetworkPolicy', 'spec.egress'), name);
  }
});

test('--ignore resolves a short name once its resource is installed, and remembers it after the resource is removed', () => {
  let installed: DiscoveredResource[] = [];
  const ignores = ignoring(['netpol'], () => installed);
  const results = [[], resources, []].map((each) => ((installed = each), ignores('NetworkPolicy', '')));
  assert.deepEqual(results, [false, true, true]);
});

test('--ignore patterns that match no object or field are reported as unused', () => {
  const object = {
    kind: 'NetworkPolicy',
    metadata: { name: 'a' },
    spec: { ingress: [] },
  } as unknown as KubeObject;
  const unused = [
    'NetworkPolicy/a',
    'netpols',
    'Secret',
    'netpol:spec.ingres',
    'NetworkPolicyy',
    'spec..ingress',
  ];
  assert.deepEqual(unusedPatterns(['netpol', 'spec.ingress', ...unused], resources, [object]), unused);
});
