import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isValid } from './allowed.ts';
import { DATA } from './data/kind.ts';
import { Failure } from './failure.ts';
import { generate } from './generate.ts';
import type { Sequence } from './sequence.ts';
import { shrink } from './shrink.ts';

test('a seed always gives the same valid sequence, which ends with `down`', () => {
  for (const driver of ['hollow', 'netns', 'docker'] as const)
    for (let seed = 1; seed <= 10; seed++) {
      const sequence = generate(driver, seed);
      assert.deepEqual(JSON.parse(JSON.stringify(sequence)), generate(driver, seed));
      assert.ok(isValid(sequence));
      assert.equal(sequence.steps.at(-1)?.do, 'down', `${driver}, seed ${seed}`);
    }
});

test('a seed always gives the same valid sequence with data, and the seeds have every step and fault', () => {
  const seen = new Set<string | undefined>();
  for (const driver of ['netns', 'docker'] as const)
    for (let seed = 1; seed <= 15; seed++) {
      const sequence = DATA.generate(driver, seed);
      assert.deepEqual(JSON.parse(JSON.stringify(sequence)), DATA.generate(driver, seed));
      assert.ok(DATA.isValid(sequence));
      for (const step of sequence.steps) seen.add(step.do).add(step.fault?.is);
    }

  const steps = [
    'save',
    'reset',
    'backup',
    'restore',
    'remove',
    'restart',
    'update',
    'delete pod',
    'static pod',
  ];
  const faults = ['power cut', 'disk filled by the host', 'second node down'];
  assert.deepEqual(
    [...steps, ...faults].filter((name) => !seen.has(name)),
    [],
  );
});

test('shrinking keeps only what the failure needs, and tries only valid sequences', async () => {
  const failure = new Failure('labels', 'a reset follows a save');
  const run = (sequence: Sequence) => {
    assert.ok(isValid(sequence));
    const at = sequence.steps.findIndex((step) => step.do === 'reset' && step.name === 'one');
    const cut = { ...sequence, steps: sequence.steps.slice(0, at + 1) };
    return Promise.resolve(at < 0 ? undefined : { failure, sequence: cut, transcript: [] });
  };
  const sequence: Sequence = {
    driver: 'hollow',
    timings: 'light',
    steps: [
      { do: 'up', file: { nodes: [{ name: 'alpha', labels: { tier: 'db' } }, {}] } },
      { do: 'kill', member: 'node-2' },
      { do: 'save', name: 'one', interruption: { signal: 'SIGINT', at: 3, isRepeated: true } },
      { do: 'start', member: 'node-2' },
      { do: 'stop' },
      { do: 'reset', name: 'one' },
    ],
  };

  const shrunk = await shrink({ failure, sequence, transcript: [] }, isValid, run, 100);

  const steps = [{ do: 'up' }, { do: 'save', name: 'one' }, { do: 'reset', name: 'one' }];
  assert.deepEqual(shrunk.sequence, { driver: 'hollow', isLight: true, steps });
});
