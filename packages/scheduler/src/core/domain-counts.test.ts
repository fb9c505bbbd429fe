import assert from 'node:assert/strict';
import { test } from 'node:test';
import { everything, labelSetMatcher, nothing, parseLabelSelector } from '@kubelab/api';
import { seededRandom } from '@kubelab/component-base';
import { node, pod } from '../testing/fixtures.ts';
import { SchedulerCache } from './cache.ts';
import { countByDomain } from './domain-counts.ts';
import { hasPodAffinity } from './pod-info.ts';

const NODES = ['a', 'b', 'c', 'd'];
const NAMESPACES = ['one', 'two'];
const APPS = Array.from({ length: 2 }, (_, index) => `app-${index}`);
const SELECTORS = [
  everything,
  nothing,
  parseLabelSelector('app!=app-0'),
  ...APPS.map((app) => labelSetMatcher({ app })),
];
const term = { topologyKey: 'zone', labelSelector: {} };
const AFFINITIES = [
  {},
  { podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } },
  {
    podAntiAffinity: {
      preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 1, podAffinityTerm: term }],
    },
  },
];

test('cached pod counts per topology domain equal a full recount after random changes', () => {
  const random = seededRandom(1);
  const pick = <T>(from: readonly T[]) => from[random.int(from.length)] as T;
  const cache = new SchedulerCache();
  const setNode = (name: string) =>
    cache.setNode(
      node(name, {
        labels: pick([{}, { zone: 'x' }, { zone: 'y' }, { zone: 'y', disk: 'ssd' }]),
        spec: { taints: pick([[], [{ key: 'own', effect: 'NoSchedule' }]]) },
      }),
    );
  for (const name of NODES) setNode(name);
  const choices = {
    namespace: NAMESPACES,
    selector: SELECTORS,
    topologyKey: ['zone', 'kubernetes.io/hostname'],
    neededKeys: [[], ['disk']],
    honorsAffinity: [true, false],
    honorsTaints: [true, false],
    nodeSelector: [{}, { zone: 'y' }],
    tolerations: [[], [{ key: 'own', operator: 'Exists' }]],
  };
  type Asked = { [Key in keyof typeof choices]: (typeof choices)[Key][number] };
  const asked = Object.fromEntries(Object.entries(choices).map(([key, from]) => [key, from[0]])) as Asked;
  for (let step = 0; step < 2000; step++) {
    const info = pod(`p${random.int(15)}`, {
      namespace: pick(NAMESPACES),
      labels: { app: pick(APPS) },
      metadata: random.int(5) === 0 ? { deletionTimestamp: '2026-01-01T00:00:00Z' } : {},
      spec: { nodeName: pick(NODES), affinity: pick(AFFINITIES) },
    });
    pick([
      () => cache.setPod(info.pod),
      () => cache.removePod(info.key),
      () => (random.int(20) === 0 ? cache.removeNode(pick(NODES)) : setNode(pick(NODES))),
      () => cache.hasPod(info.key) || cache.assume(info, pick(NODES)),
      () => cache.forget(info.key, info.pod.metadata.uid),
    ])();
    const nodes = cache.nodes();
    for (const each of nodes)
      assert.deepEqual(each.podsWithAffinity, [...each.pods()].filter(hasPodAffinity), `step ${step}`);
    // Change only one input per step. If the cache key omits that input, the cache returns stale counts and
    // the test fails.
    const [key, from] = pick(Object.entries(choices));
    const { namespace, nodeSelector, tolerations, neededKeys, ...rest } = Object.assign(asked, {
      [key]: pick<unknown>(from),
    }) as Asked;
    const question = {
      pod: pod('new', { namespace, spec: { nodeSelector, tolerations } }).pod,
      constraint: { ...rest, maxSkew: 1, minDomains: 1 },
      neededKeys,
    };
    // Sums are cached per node list, so passing a copy of the list forces a full recount to compare against.
    assert.deepEqual(countByDomain(nodes, question), countByDomain([...nodes], question), `step ${step}`);
  }
});
