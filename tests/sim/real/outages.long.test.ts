import { describe, test } from 'node:test';
import { etcd, ours, report } from '../testing/fault-targets.ts';
import { pauseOften, NETWORK_FAULTS, breakNetwork } from './faults.ts';

/** Members that pause for a while, and networks that fail. All processes keep running, with outdated knowledge. */
for (const [target, pauses, troubles] of [
  [ours, 6, NETWORK_FAULTS],
  [etcd, 2, NETWORK_FAULTS.slice(0, 4)],
] as const) {
  describe(`${target.name} keeps its promises`, { skip: target.skip }, () => {
    test(`over ${pauses} pauses of leader and followers, longer than an election takes`, async (t) => {
      const trial = await target.start();
      try {
        report(t, await trial.chapter(() => pauseOften(trial, pauses)));
      } finally {
        await trial.stop();
      }
    });

    test(`over ${troubles.length} troubles of the network, one-way partitions among them`, async (t) => {
      const trial = await target.start({ isProxied: true });
      try {
        report(t, await trial.chapter(() => breakNetwork(trial, troubles)));
      } finally {
        await trial.stop();
      }
    });
  });
}
