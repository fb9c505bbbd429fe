import { longTest, test } from '@kubelab/component-base/testing';
import { enoughAnswers, etcd, ours, report } from '../testing/fault-targets.ts';
import { killOften } from './faults.ts';

/** The number of kills in a normal test run. `soak.ts` does a thousand. */
const KILLS = Number(process.env['KILLS'] ?? 5);

for (const [target, kills, declare] of [
  [ours, KILLS, test],
  [etcd, 3, test],
  [ours, Math.max(KILLS, 20), longTest],
  [etcd, 6, longTest],
] as const) {
  const { name, skip } = target;
  declare(
    `${name}: ${kills} rounds of kill -9 on one to three members lose no acknowledged write and apply none twice`,
    {
      skip,
    },
    async (t) => {
      const trial = await target.start();
      try {
        let deaths: ReadonlyMap<string, number> = new Map();
        const sums = await trial.chapter(async () => {
          deaths = await killOften(trial, kills);
          await enoughAnswers(trial);
        });
        t.diagnostic(
          `killed: ${[...deaths].map(([member, count]) => `${member} ${count} times`).join(', ')}`,
        );
        report(t, sums);
      } finally {
        await trial.stop();
      }
    },
  );
}
