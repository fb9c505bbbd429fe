import assert from 'node:assert/strict';
import { suite, test } from 'node:test';
import type { PlacementTable } from '@kubelab/api/placement';
import type { NodeInfo } from '../core/node-info.ts';
import type { PodInfo } from '../core/pod-info.ts';
import { answered } from './answer.ts';
import { DecisionLog, DECISIONS_MAX, placed } from './decision-log.ts';

const info = (key: string) => ({ key }) as unknown as PodInfo;

suite('scheduler decisions', () => {
  test('DECIDE-1 the last decision for each pod is kept, and the oldest is dropped first', () => {
    const log = new DecisionLog();
    for (let i = 0; i < DECISIONS_MAX; i++) log.record({ info: info(`default/p${i}`), timeMs: i });
    log.record({ info: info('default/p0'), timeMs: 5000, node: 'node-1' });
    log.record({ info: info('default/new'), timeMs: 5001 });
    assert.equal(log.get('default/p0')?.node, 'node-1');
    assert.equal(log.get('default/p1'), undefined);
    assert.equal(log.get('default/p2')?.timeMs, 2);
  });

  test('a scheduling decision records at most 50 scored nodes, and always includes the chosen node', () => {
    const scores = Array.from({ length: 80 }, (_, index) => index);
    const nodes = scores.map((index) => ({ name: `node-${index}` }) as NodeInfo);
    const comparison = { refused: new Map(), nodes, rules: [{ plugin: 'Any', scores }] };
    for (const index of [0, 49, 50, 79]) {
      const { compared = [], rules } = placed(info('default/web'), `node-${index}`, comparison, 0);
      assert.equal(compared.length, 50);
      assert.equal(rules?.[0]?.scores[compared.indexOf(`node-${index}`)], index);
    }
  });

  test('answered() replaces each "ask-" key with an "answer-" key that holds the pod\'s scheduling explanation', () => {
    const table = { pod: 'default/web', time: '', nodes: [], advice: [] } satisfies PlacementTable;
    const explain = (key: string) => (key === 'default/web' ? table : undefined);
    assert.equal(answered({ 'answer-a': 'null', note: 'x' }, explain), undefined);
    assert.deepEqual(answered({ 'ask-1': 'default/web', 'ask-2': 'default/gone', note: 'x' }, explain), {
      note: 'x',
      'answer-1': JSON.stringify(table),
      'answer-2': 'null',
    });
  });
});
