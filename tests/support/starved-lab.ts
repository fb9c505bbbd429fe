import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, suite, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { eventually, waitForTurn } from '@kubelab/component-base/testing';
import { onOneCore, startHog } from './hog.ts';
import { execute, must, ROOT, TestLab } from './lab.ts';
import type { Pod } from './objects.ts';
import { findBusybox, TEST_IMAGE, writeTestImage } from './test-image.ts';

export interface StarvedLabOptions {
  readonly name: string;
  readonly driver: 'hollow' | 'netns';
  readonly nodes: number;
  /** The number of busy-looping processes. */
  readonly hogs: number;
  /** Time for which the machine is busy before a node is killed. */
  readonly busyMs: number;
}

const PODS_PER_NODE = 2;
/** The time limit for detecting the dead node while the machine is overloaded. */
const HEAL_MS_MAX = 120_000;

// Run one such lab at a time, because two on the same core would double the load.
await waitForTurn('starved core');

/** Declares tests for a lab that shares one core with busy-looping processes. No pod may be evicted, except from the dead node. */
export function starvedLab({ name, driver, nodes, hogs, busyMs }: StarvedLabOptions): void {
  suite(`an overloaded lab with ${nodes} ${driver} nodes`, { timeout: busyMs + 10 * 60_000 }, () => {
    const lab = new TestLab(name);
    after(() => lab.remove());
    const pods = async () =>
      (await lab.json<{ items: Pod[] }>(['get', 'pods'])).items.filter(
        ({ metadata }) => metadata.deletionTimestamp === undefined,
      );
    const isReady = ({ status }: Pod) =>
      status?.conditions?.some(({ type, status: value }) => type === 'Ready' && value === 'True') === true;
    const uids = (list: readonly Pod[]) => list.map(({ metadata }) => metadata.uid).toSorted();
    const replicas = nodes * PODS_PER_NODE;

    test('keeps its pods, and still replaces those of a node that dies', async () => {
      const up = ['up', '--driver', driver, '--nodes', String(nodes), '--name', lab.name];
      const [command = '', ...rest] = [...onOneCore, join(ROOT, 'kubelab'), ...up];
      must('up', await execute(command, rest, { env: { KUBELAB_HOME: lab.home }, timeoutMs: 300_000 }));
      const image = driver === 'hollow' ? 'any' : TEST_IMAGE;
      if (driver !== 'hollow') {
        const archive = join(lab.home, 'web.tar');
        await writeTestImage(archive, findBusybox() ?? '');
        await lab.ok(['load', archive]);
      }
      await lab.kubectlOk(['create', 'deployment', 'web', `--image=${image}`, `--replicas=${replicas}`]);
      const areReady = async () => {
        const now = await pods();
        return now.length === replicas && now.every(isReady) ? now : undefined;
      };
      const before = await eventually('all pods ready', areReady, 180_000, 500);

      const hog = startHog(hogs, busyMs + HEAL_MS_MAX + 60_000);
      try {
        await delay(busyMs);
        assert.deepEqual(uids(await pods()), uids(before), 'pods were replaced though no node died');
        const victim = before[0]?.spec.nodeName ?? '';
        await lab.ok(['kill', victim]);
        // Until the node's death is noticed, its pods still count as ready.
        const haveMoved = async () => {
          const now = await areReady();
          return now?.every(({ spec }) => spec.nodeName !== victim) === true ? now : undefined;
        };
        const healed = await eventually('pods run elsewhere', haveMoved, HEAL_MS_MAX, 1_000);
        const kept = before.filter(({ spec }) => spec.nodeName !== victim);
        const left = new Set(uids(healed));
        assert(
          kept.every(({ metadata }) => left.has(metadata.uid)),
          'pods of healthy nodes were replaced',
        );
      } finally {
        hog.stop();
      }
    });
  });
}
