import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Fault } from './core/faults/index.ts';
import { findingText } from './core/report.ts';
import { search } from './released.ts';
import { baselineOf } from './testing/runs.ts';
import type { Trial } from './trial.ts';

test('search accepts its released options, and returns findings with their released fields', async () => {
  const baseline = baselineOf((run) => run.put('other', 'Database/one'));
  const faults = [1, 2, 3].map(
    (nth): Fault => ({
      type: 'crash',
      at: { action: 'create', resource: 'secrets', object: 'Secret a', fields: '', nth },
    }),
  );
  const { signal } = new AbortController();
  const calls: string[] = [];
  const trial = async (given: unknown, { at }: Fault) => {
    assert.equal(given, baseline);
    const symptoms =
      at.nth === 1 ? [] : [{ type: 'missing', object: 'Service a', message: 'It is missing.' }];
    return { wasInjected: true, symptoms, operatorLog: 'log' } as unknown as Trial;
  };
  const { findings, trials } = await search({
    session: { hastyMs: 2000, trial },
    baseline,
    faults,
    budget: signal,
    signal,
    onTrial: ({ result }) => calls.push(result),
    onFinding: async ({ operatorLog }, number) => void calls.push(`${operatorLog} ${number}`),
  });
  assert.deepEqual(calls, ['passed', 'log 1', 'finding', 'finding']);
  assert.deepEqual(
    trials.map(({ finding }) => finding),
    [undefined, 1, 1],
  );
  assert.equal(findings[0]?.also[0]?.at.nth, 3);
  assert.match(findings.map(findingText).join(), /Same symptom/);
});
