import { setTimeout as delay } from 'node:timers/promises';
import { ConfigMap } from '@kubelab/api';
import type { KubeClient } from '@kubelab/client';
import { eventually } from '@kubelab/component-base/testing';
import type { TestLab } from '../../tests/support/lab.ts';
import type { Measure } from '../core/measure.ts';
import { spread } from '../core/stats.ts';
import { startLab } from '../support/bench-lab.ts';
import { bestDriver } from '../support/drivers.ts';

const ROUNDS = 5;
const FIGURE_S = 2;
/** How long the client keeps writing before and after the leader is killed. */
const STEADY_MS = 1000;
const OUTAGE_MAX_MS = 30_000;
const WRITE_TIMEOUT_MS = 5000;
const RETRY_MS = 10;

const OBJECT = { name: 'leader-bench', namespace: 'default' };

/**
 * Kills the etcd leader while a client writes through the API, and measures the longest gap between two
 * acknowledged writes.
 */
export const leader: Measure = {
  name: 'leader',
  summary: 'time from killing the etcd leader until the next acknowledged API write',
  async run(context) {
    const { lab, client, driver } = await startLab(context, bestDriver(context.drivers));
    await client.create(ConfigMap, { metadata: OBJECT, data: { count: '0' } });

    const samples: number[] = [];
    for (let round = 1; round <= ROUNDS; round++) {
      const name = await leaderOf(lab);
      const writer = new Writer(client);
      await delay(STEADY_MS);
      const before = writer.acknowledged;
      await lab.ok(['kill', name]);
      await eventually('writes resume', () => writer.acknowledged > before + 20, OUTAGE_MAX_MS);
      await writer.stop();
      const { data } = await client.get(ConfigMap, OBJECT);
      // A failed write may still have been applied, but an acknowledged write must never be lost.
      if (Number(data?.count) < writer.lastAcknowledged) throw new Error('an acknowledged write was lost');
      samples.push(writer.longestGapMs / 1000);
      context.tell(`round ${round}: killing ${name} paused writes for ${samples.at(-1)?.toFixed(2)} s`);
      await lab.ok(['start', name]);
      await eventually(`${name} follows`, async () => (await roleOf(lab, name)) === 'follower', 30_000, 200);
    }
    return spread(
      `longest gap between writes (${driver})`,
      samples,
      FIGURE_S,
      'no acknowledged write was lost',
    );
  },
};

async function leaderOf(lab: TestLab): Promise<string> {
  return eventually('etcd has a leader', async () => {
    const { members } = await lab.status();
    return members.find(({ kind, role }) => kind === 'etcd' && role === 'leader')?.name;
  });
}

async function roleOf(lab: TestLab, name: string): Promise<string | undefined> {
  return (await lab.status()).members.find((member) => member.name === name)?.role;
}

let count = 0;

/**
 * Writes an increasing counter to a ConfigMap, one request at a time, and records the longest gap between
 * acknowledged writes.
 */
class Writer {
  acknowledged = 0;
  lastAcknowledged = 0;
  longestGapMs = 0;
  readonly #client: KubeClient;
  readonly #done: Promise<void>;
  #isRunning = true;

  constructor(client: KubeClient) {
    this.#client = client;
    this.#done = this.#run();
  }

  async stop(): Promise<void> {
    await delay(STEADY_MS);
    this.#isRunning = false;
    await this.#done;
  }

  async #run(): Promise<void> {
    let lastMs = performance.now();
    while (this.#isRunning) {
      const number = ++count;
      try {
        const patch = { data: { count: String(number) } };
        await this.#client.patch(ConfigMap, OBJECT, patch, { type: 'merge', timeoutMs: WRITE_TIMEOUT_MS });
      } catch {
        // Failed writes are expected: they are the outage being measured.
        await delay(RETRY_MS);
        continue;
      }
      const nowMs = performance.now();
      this.longestGapMs = Math.max(this.longestGapMs, nowMs - lastMs);
      lastMs = nowMs;
      this.acknowledged++;
      this.lastAcknowledged = number;
    }
  }
}
