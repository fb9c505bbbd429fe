import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seededRandom } from '@kubelab/component-base';
import { buildProfile } from '../profile.ts';
import { clusterOf, node, pod, type PodOptions } from '../testing/fixtures.ts';
import { rememberingResults } from './alike-pods.ts';
import { SchedulerCache } from './cache.ts';
import type { Profile } from './framework.ts';
import { Nominator } from './nominations.ts';
import { findFeasible, scoreByRule } from './select-node.ts';

const inZone = (zone: string) => ({ matchExpressions: [{ key: 'zone', operator: 'In', values: [zone] }] });
const affinityTo = (zone: string) => [
  { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [inZone(zone)] } } },
  {
    nodeAffinity: {
      preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 5, preference: inZone(zone) }],
    },
  },
];
const TAINTS = [[], [], [{ key: 'x', effect: 'NoSchedule' }], [{ key: 'x', effect: 'PreferNoSchedule' }]];
/**
 * Each entry changes one plugin input. If a plugin's `dependsOn` omits that input, the plugin returns a stale
 * result and the test fails.
 */
const CHANGES: readonly PodOptions[] = [
  ...['0', '100m', '500m', '1500m'].map((cpu) => ({ cpu })),
  ...['0', '1Gi', '3Gi'].map((memory) => ({ memory })),
  ...[{}, { 'example.com/gpu': '1' }, { 'ephemeral-storage': '60Gi' }].map((requests) => ({ requests })),
  ...[[], [{ key: 'x', operator: 'Exists' }]].map((tolerations) => ({ spec: { tolerations } })),
  ...[{}, { zone: 'a' }, { zone: 'b' }].map((nodeSelector) => ({ spec: { nodeSelector } })),
  ...[{}, ...affinityTo('a'), ...affinityTo('b')].map((affinity) => ({ spec: { affinity } })),
];

test('a scheduler profile gives the same filter results and scores with and without result caching', () => {
  for (let seed = 1; seed <= 10; seed++) {
    const random = seededRandom(seed);
    const pick = <T>(from: readonly T[]) => from[random.int(from.length)] as T;
    const [cache, nominator, plain] = [new SchedulerCache(), new Nominator(), buildProfile()];
    const quick = rememberingResults(plain);
    let hasDriver = false;
    const devices = {
      planFor: () => undefined,
      provides: () => hasDriver,
      continueSearch: () => undefined,
      deallocateFor: () => '',
    };
    const { objects } = clusterOf([], { devices });
    const setNode = (name: string) =>
      cache.setNode(
        node(name, {
          cpu: pick(['2', '8']),
          labels: { zone: pick(['a', 'b']) },
          spec: { taints: pick(TAINTS) },
        }),
      );
    let words: PodOptions = {};
    for (let step = 0; step < 300; step++) {
      const [name, earlier] = [`n${random.int(8)}`, `p${random.int(step + 1)}`];
      const change = pick(CHANGES);
      pick<() => unknown>([
        () => setNode(name),
        () => setNode(name),
        () => cache.removeNode(name),
        () => cache.removePod(`default/${earlier}`),
        () =>
          random.int(2) === 0
            ? nominator.nominate(pod('high', { cpu: '1' }), name)
            : nominator.drop('default/high'),
        () => (hasDriver = !hasDriver),
        () => (words = { ...words, ...change, spec: { ...words.spec, ...change.spec } }),
        () => (words = { ...words, ...change, spec: { ...words.spec, ...change.spec } }),
      ])();
      const info = pod(`p${step}`, words);
      const cluster = { nodes: cache.nodes(), objects };
      const judge = (profile: Profile) => {
        const found = findFeasible(info, profile, {
          cluster,
          nominations: nominator.all(),
          firstIndex: step,
        });
        if (found.diagnosis !== undefined) return { fitting: [], diagnosis: found.diagnosis };
        const rules = scoreByRule(info, profile, cluster, found.feasible);
        return { fitting: found.feasible.map((each) => each.name), verdicts: found.verdicts, rules };
      };
      const wanted = judge(plain);
      assert.deepEqual(judge(quick), wanted, `seed ${seed}, step ${step}`);
      if (wanted.fitting.length > 0) cache.assume(info, pick(wanted.fitting));
    }
  }
});
