import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { longTest, test } from '@kubelab/component-base/testing';
import { simulate } from './simulation.ts';
import { guardGlobals } from './world/guard.ts';
import { Timeline } from './world/timeline.ts';

/** Set `SIM_SEEDS=20000` to run for a whole night. */
const SEEDS = Number(process.env['SIM_SEEDS'] ?? 2);
const FIRST_SEED = Number(process.env['SIM_FIRST_SEED'] ?? 1);
const EVENTS = Number(process.env['SIM_EVENTS'] ?? 6000);

describe('the store under simulated faults', () => {
  test('SIM-1 the same seed produces an identical trace', async () => {
    for (const seed of [3, 14, 15]) {
      const [first, second] = [
        await simulate({ seed, eventCount: 1500 }),
        await simulate({ seed, eventCount: 1500 }),
      ];
      assert.deepEqual(first, second);
    }
    const [one, other] = [
      await simulate({ seed: 1, eventCount: 200 }),
      await simulate({ seed: 2, eventCount: 200 }),
    ];
    assert.notEqual(one.digest, other.digest);
  });

  test(`all invariants hold for ${SEEDS} seeds, and the cluster recovers`, () => runSeeds(FIRST_SEED, SEEDS));

  longTest('all invariants hold for 28 more seeds, and the cluster recovers', () =>
    runSeeds(FIRST_SEED + SEEDS, 28),
  );

  async function runSeeds(first: number, count: number): Promise<void> {
    let answered = 0;
    let events = 0;
    let leaders = 0;
    let lost = 0;
    for (let seed = first; seed < first + count; seed++) {
      try {
        const result = await simulate({ seed, eventCount: EVENTS });
        answered += result.answeredCount;
        events += result.watchEventCount;
        leaders += result.leaderCount;
        if (result.isLost) lost++;
      } catch (error) {
        throw new Error(`replay: node tests/sim/main.ts --seed ${seed} --events ${EVENTS}`, {
          cause: error,
        });
      }
    }
    // The run is only a meaningful test if enough requests were answered.
    assert.ok(answered > 50 * count, `${answered} requests were answered`);
    assert.ok(events > 30 * count, `${events} watch events`);
    assert.ok(lost <= 1 + 0.02 * count, `${lost} clusters could not be recovered`);
    assert.ok(leaders > count, `${leaders} terms had a leader`);
  }

  test('SIM-4 the real clock, timers and randomness throw inside the simulation, and are restored afterwards', () => {
    const real = { setTimeout, setImmediate, now: Date.now, random: Math.random };
    {
      using _guard = guardGlobals(new Timeline(), () => undefined);
      for (const ask of [() => Date.now(), () => Math.random(), () => setTimeout(() => undefined, 1)])
        assert.throws(ask, /SIM-4/);
    }
    assert.deepEqual(real, { setTimeout, setImmediate, now: Date.now, random: Math.random });
  });
});
