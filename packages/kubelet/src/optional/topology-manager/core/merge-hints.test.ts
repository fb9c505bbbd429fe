import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TopologyHint } from './hints.ts';
import { mergeHints, type TopologyPolicy } from './merge-hints.ts';

test('each topology policy merges the NUMA hints and decides whether to admit the pod', () => {
  const at = (nodes: number | undefined, isPreferred = true): TopologyHint => ({ nodes, isPreferred });
  type Result = TopologyHint | 'refused';
  const cases: [title: string, hints: TopologyHint[][], results: Partial<Record<TopologyPolicy, Result>>][] =
    [
      [
        'no wishes',
        [],
        { none: at(undefined), 'best-effort': at(3), restricted: at(3), 'single-numa-node': at(undefined) },
      ],
      [
        'one NUMA node has all resources',
        [[at(1), at(2), at(3, false)], [at(2)]],
        { 'best-effort': at(2), 'single-numa-node': at(2) },
      ],
      [
        'no NUMA node has all resources',
        [[at(1)], [at(2)]],
        {
          none: at(undefined),
          'best-effort': at(3, false),
          restricted: 'refused',
          'single-numa-node': 'refused',
        },
      ],
      ['both nodes are needed', [[at(3)], [at(3)]], { restricted: at(3), 'single-numa-node': 'refused' }],
      [
        'nothing is possible',
        [[]],
        { 'best-effort': at(3, false), restricted: 'refused', 'single-numa-node': 'refused' },
      ],
      [
        'a wider hint does not match',
        [[at(1)], [at(3)]],
        { 'best-effort': at(1, false), restricted: 'refused' },
      ],
      [
        'some resources have no preference',
        [[at(undefined)], [at(1)]],
        { restricted: at(1), 'single-numa-node': at(1) },
      ],
    ];
  for (const [title, hints, results] of cases)
    for (const [policy, result] of Object.entries(results))
      assert.deepEqual(
        mergeHints(policy as TopologyPolicy, 3, hints) ?? 'refused',
        result,
        `${title}: ${policy}`,
      );
});
