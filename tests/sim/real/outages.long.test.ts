import { describe, test } from 'node:test';
import { enoughAnswers, etcd, ours, report } from '../testing/fault-targets.ts';
import { pauseOften, NETWORK_FAULTS, breakNetwork } from './faults.ts';

/**
 * Tests that pause members or inject network faults. No process exits, so a member can carry on with stale
 * state.
 */
for (const [target, pauses, troubles] of [
  [ours, 6, NETWORK_FAULTS],
  [etcd, 2, NETWORK_FAULTS.slice(0, 4)],
] as const) {
  describe(`${target.name} stays consistent`, { skip: target.skip }, () => {
    test(`the etcd cluster stays consistent through ${pauses} leader and follower pauses, each longer than an election`, async (t) => {
      const trial = await target.start();
      try {
        report(t, await trial.chapter(() => pauseOften(trial, pauses).then(() => enoughAnswers(trial))));
      } finally {
        await trial.stop();
      }
    });

    test(`the etcd cluster stays consistent through ${troubles.length} network faults, including one-way partitions`, async (t) => {
      const trial = await target.start({ isProxied: true });
      try {
        report(t, await trial.chapter(() => breakNetwork(trial, troubles).then(() => enoughAnswers(trial))));
      } finally {
        await trial.stop();
      }
    });
  });
}
