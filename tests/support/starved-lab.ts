import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { eventually, waitForTurn } from '@kubelab/component-base/testing';
import { onOneCore, startHog } from './hog.ts';
import { execute, must, ROOT, TestLab } from './lab.ts';
import type { Pod } from './objects.ts';
import { findBusybox, TEST_IMAGE, writeTestImage } from './test-image.ts';

export interface LabSize {
  readonly driver: 'hollow' | 'netns';
  readonly nodes: number;
}

export interface Load {
  /** The number of busy-looping processes. */
  readonly hogs: number;
  /** Time for which the machine is busy before a node is killed. */
  readonly busyMs: number;
}

const PODS_PER_NODE = 2;
/** Time limit for noticing the dead node while the machine is slow. */
const HEAL_MS_MAX = 120_000;

// Wait for other test runs, because their busy-looping processes would double the load on the core.
await waitForTurn('starved core');

const isReady = ({ status }: Pod) =>
  status?.conditions?.some(({ type, status: value }) => type === 'Ready' && value === 'True') === true;
const uids = (list: readonly Pod[]) => list.map(({ metadata }) => metadata.uid).toSorted();

/** A lab that is confined to one core and runs one Deployment. */
class StarvedLab extends TestLab {
  readonly size: LabSize;
  #podsAtStart: readonly Pod[] = [];

  constructor(size: LabSize) {
    super(`calm-${size.driver}`);
    this.size = size;
  }

  async start(): Promise<void> {
    const { driver, nodes } = this.size;
    const up = ['up', '--driver', driver, '--nodes', String(nodes), '--name', this.name];
    const [command = '', ...rest] = [...onOneCore, join(ROOT, 'kubelab'), ...up];
    must('up', await execute(command, rest, { env: { KUBELAB_HOME: this.home }, timeoutMs: 300_000 }));
    const image = driver === 'hollow' ? 'any' : TEST_IMAGE;
    if (driver !== 'hollow') {
      const archive = join(this.home, 'web.tar');
      await writeTestImage(archive, findBusybox() ?? '');
      await this.ok(['load', archive]);
    }
    const replicas = `--replicas=${nodes * PODS_PER_NODE}`;
    await this.kubectlOk(['create', 'deployment', 'web', `--image=${image}`, replicas]);
    this.#podsAtStart = await eventually('all pods ready', () => this.#podsIfAllReady(), 180_000, 500);
  }

  async checkEvictions(): Promise<void> {
    const atStart = this.#podsAtStart;
    assert.deepEqual(uids(await this.#pods()), uids(atStart), 'pods were replaced though no node died');
    const victim = atStart[0]?.spec.nodeName ?? '';
    await this.ok(['kill', victim]);
    // Until the node's death is noticed, its pods still count as ready.
    const haveMoved = async () => {
      const now = await this.#podsIfAllReady();
      return now?.every(({ spec }) => spec.nodeName !== victim) === true ? now : undefined;
    };
    const healed = new Set(uids(await eventually('pods run elsewhere', haveMoved, HEAL_MS_MAX, 1_000)));
    const kept = atStart.filter(({ spec }) => spec.nodeName !== victim);
    assert(
      kept.every(({ metadata }) => healed.has(metadata.uid)),
      'pods of healthy nodes were replaced',
    );
  }

  async #pods(): Promise<Pod[]> {
    const { items } = await this.json<{ items: Pod[] }>(['get', 'pods']);
    return items.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
  }

  async #podsIfAllReady(): Promise<Pod[] | undefined> {
    const pods = await this.#pods();
    return pods.length === this.size.nodes * PODS_PER_NODE && pods.every(isReady) ? pods : undefined;
  }
}

/**
 * Defines tests in which labs compete with busy-looping processes for a single CPU core. The tests require
 * that pods are only evicted from dead nodes.
 */
export function starvedLabs(sizes: readonly LabSize[], { hogs, busyMs }: Load): void {
  suite(`on a core with ${hogs} busy processes`, { timeout: busyMs + 15 * 60_000 }, () => {
    const labs = sizes.map((size) => new StarvedLab(size));
    let hog: ReturnType<typeof startHog> | undefined;

    before(async () => {
      for (const lab of labs) await lab.start();
      hog = startHog(hogs, busyMs + labs.length * (HEAL_MS_MAX + 60_000));
      await delay(busyMs);
    });
    after(async () => {
      hog?.stop();
      for (const lab of labs) await lab.remove();
    });

    for (const lab of labs)
      test(`a lab with ${lab.size.nodes} ${lab.size.driver} nodes replaces only the pods of a dead node`, () =>
        lab.checkEvictions());
  });
}
