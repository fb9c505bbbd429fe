import assert from 'node:assert/strict';
import { test } from 'node:test';
import { everything, labelSetMatcher, nothing, parseLabelSelector } from '@kubelab/api';
import { seededRandom } from '@kubelab/component-base';
import { node, pod } from '../testing/fixtures.ts';
import { SchedulerCache } from './cache.ts';
import { countMatching, podCounter } from './pod-counts.ts';
import { hasPodAffinity } from './pod-info.ts';

const NODES = ['a', 'b', 'c'];
const NAMESPACES = ['one', 'two'];
const APPS = Array.from({ length: 8 }, (_, index) => `app-${index}`);
/** There are more of them than a node remembers. */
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

test('what a node remembers about its pods is what a walk over them finds, whatever happens to them', () => {
  const random = seededRandom(1);
  const pick = <T>(from: readonly T[]) => from[random.int(from.length)] as T;
  const cache = new SchedulerCache();
  for (const name of NODES) cache.setNode(node(name));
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
      () => cache.hasPod(info.key) || cache.assume(info, pick(NODES)),
      () => cache.forget(info.key, info.pod.metadata.uid),
    ])();
    for (const each of cache.nodes()) {
      assert.deepEqual(each.podsWithAffinity, [...each.pods()].filter(hasPodAffinity), `step ${step}`);
      for (let question = 0; question < 10; question++) {
        const [namespace, selector] = [pick(NAMESPACES), pick(SELECTORS)];
        assert.equal(
          podCounter(namespace, selector)(each),
          countMatching(each, namespace, selector),
          `step ${step}`,
        );
      }
    }
  }
});
