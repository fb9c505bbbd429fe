import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { NodeSelectorTerm } from '../generated/kinds.ts';
import { nodeAffinityMatches } from './node-affinity.ts';

const node = { metadata: { name: 'a', labels: { disk: 'ssd', cores: '8' } } };
const label = (key: string, operator: string, ...values: string[]) => ({
  matchExpressions: [{ key, operator, values }],
});
const named = (name: string) => ({ matchFields: [{ key: 'metadata.name', operator: 'In', values: [name] }] });
const affinity = (...nodeSelectorTerms: NodeSelectorTerm[]) => ({
  nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } },
});

const CASES: readonly (readonly [string, NodeSelectorTerm[], boolean])[] = [
  ['one term of several is enough', [label('disk', 'In', 'hdd'), label('cores', 'Gt', '4')], true],
  ['labels and fields of one term must both match', [{ ...label('disk', 'Exists'), ...named('b') }], false],
  ['a field selects by name', [named('a')], true],
  ['an empty term matches nothing', [{}], false],
  ['a term with an unknown operator matches nothing', [label('disk', 'Like', 'ssd')], false],
  ['an unknown operator affects only its own term', [label('disk', 'constructor'), named('a')], true],
];

for (const [title, terms, matches] of CASES)
  test(`node affinity: ${title}`, () => {
    assert.equal(nodeAffinityMatches({ spec: { affinity: affinity(...terms) } }, node), matches);
  });

test('both nodeSelector and node affinity must match, and a pod with neither matches every node', () => {
  const pod = (disk: string) => ({ spec: { nodeSelector: { disk }, affinity: affinity(named('a')) } });
  assert.equal(nodeAffinityMatches(pod('ssd'), node), true);
  assert.equal(nodeAffinityMatches(pod('hdd'), node), false);
  assert.equal(nodeAffinityMatches({ spec: {} }, node), true);
});
