import { test } from 'node:test';
import { enoughAnswers, etcd, ours, report } from '../testing/fault-targets.ts';
import { killOften } from './faults.ts';

/** The number of kills in a normal test run. `soak.ts` does a thousand. */
const KILLS = Number(process.env['KILLS'] ?? 20);

for (const [target, kills] of [
  [ours, KILLS],
  [etcd, 6],
] as const) {
  const { name, skip } = target;
  test(`${name}: ${kills} rounds of kill -9 on one to three members lose no acknowledged write and apply none twice`, {
    skip,
  }, async (t) => {
    const trial = await target.start();
    try {
      let deaths: ReadonlyMap<string, number> = new Map();
      const sums = await trial.chapter(async () => {
        deaths = await killOften(trial, kills);
        await enoughAnswers(trial);
      });
      t.diagnostic(`killed: ${[...deaths].map(([member, count]) => `${member} ${count} times`).join(', ')}`);
      report(t, sums);
    } finally {
      await trial.stop();
    }
  });
}
