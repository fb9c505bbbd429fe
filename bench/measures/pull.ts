import { Deployment } from '@kubelab/api';
import { PublicRegistry, publicRegistryUnavailable } from '../../tests/support/public-registry.ts';
import type { Measure, Row } from '../core/measure.ts';
import { median } from '../core/stats.ts';
import { createDeployment, nodeReady, startLab } from '../support/bench-lab.ts';
import { bestDriver } from '../support/drivers.ts';
import { isServing, PodWatch } from '../support/pod-watch.ts';

const ROUNDS = 3;
/** About the size of `nginx`, on a link of 50 Mbit/s. */
const IMAGE_BYTES = 61_000_000;
const BYTES_PER_SECOND = 50e6 / 8;
const RECOVERY = 'recovery with an image that only the killed node had';

/**
 * Measures what the image cache costs on the first pull, and what it saves when a pod moves to another node.
 */
export const pull: Measure = {
  name: 'pull',
  summary: 'the first pull of an image, and recovery with an image that only the killed node had',
  async run(context) {
    const driver = bestDriver(context.drivers);
    const skipped = driver === 'hollow' ? 'hollow nodes pull no images' : publicRegistryUnavailable();
    if (skipped !== false) return [{ what: RECOVERY, unit: 's', skipped }];

    const registry = new PublicRegistry();
    context.defer(() => registry.stop());
    await registry.start();
    registry.bytesPerSecond = BYTES_PER_SECOND;
    const { lab, client } = await startLab(context, driver, ['--nodes', '2', '--config', registry.config]);
    const pods = await PodWatch.start(context, client);

    /** Deploys a new image, and returns the seconds until its pod is Ready. */
    async function deploy(repository: string): Promise<number> {
      await registry.publish(repository, IMAGE_BYTES);
      const startMs = performance.now();
      await createDeployment(client, `${repository}:1`, 1);
      return ((await pods.until('the pod is Ready', (list) => list.some(isServing))) - startMs) / 1000;
    }

    /** Kills the pod's node, and returns the seconds until its replacement is Ready. */
    async function recover(): Promise<number> {
      const victim = pods.list()[0]?.spec.nodeName ?? '';
      const startMs = performance.now();
      const [healedMs] = await Promise.all([
        pods.until('the pod is replaced', (list) =>
          list.some((pod) => isServing(pod) && pod.spec.nodeName !== victim),
        ),
        lab.ok(['kill', victim]),
      ]);

      await lab.ok(['start', victim]);
      await nodeReady(client, victim);
      await pods.until("the dead node's pod is deleted", (list) => list.length === 1);
      return (healedMs - startMs) / 1000;
    }

    async function remove(): Promise<void> {
      await client.delete(Deployment, { namespace: 'default', name: 'bench' });
      await pods.until('the pod is deleted', (list) => list.length === 0);
    }

    const rounds: Record<'direct' | 'first' | 'absent' | 'present', number>[] = [];
    for (let round = 1; round <= ROUNDS; round++) {
      await lab.ok(['cache', '--limit', '0']);
      const direct = await deploy(`bench/direct-${round}`);
      await remove();

      await lab.ok(['cache', '--limit', '10Gi']);
      const first = await deploy(`bench/cached-${round}`);
      // The second recovery returns the pod to its first node, which has the image.
      rounds.push({ direct, first, absent: await recover(), present: await recover() });
      await remove();
      context.tell(`round ${round}: ${JSON.stringify(rounds.at(-1))}`);
    }

    const row = (what: string, unit: 's' | '×', of: (round: (typeof rounds)[number]) => number): Row => ({
      what,
      unit,
      value: median(rounds.map(of)),
      samples: rounds.map(of),
    });
    return [
      row(`first pull, until the pod is Ready (${driver})`, 's', ({ first }) => first),
      {
        ...row('the same, against a pull without the cache', '×', ({ first, direct }) => first / direct),
        atMost: 1.2,
      },
      row(RECOVERY, 's', ({ absent }) => absent),
      {
        ...row('the same, against an image on both nodes', '×', ({ absent, present }) => absent / present),
        atMost: 1.5,
      },
    ];
  },
};
