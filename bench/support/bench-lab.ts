import { join } from 'node:path';
import { Deployment, isNodeReady, Node } from '@kubelab/api';
import { createClient, type KubeClient, loadKubeconfig } from '@kubelab/client';
import { realClock, realRandom, silentLogger } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import { TestLab } from '../../tests/support/lab.ts';
import { findBusybox, TEST_IMAGE, writeTestImage } from '../../tests/support/test-image.ts';
import type { BenchContext } from '../core/measure.ts';
import type { DriverName } from './drivers.ts';

const UP_MS = 400_000;
const NODE_BACK_MS = 60_000;

/**
 * The `kubelab up` flags for a minimal lab. Single-node benchmarks use them, because more components would
 * only compete for CPU.
 */
export const SMALL_LAB = ['--nodes', '1', '--etcd', '1', '--apiservers', '1'] as const;

/** A lab for one benchmark, with an API client. */
export interface BenchLab {
  readonly lab: TestLab;
  readonly driver: DriverName;
  readonly client: KubeClient;
  /** The duration of `kubelab up`. */
  readonly readySeconds: number;
}

/** Runs `kubelab up`. The lab is removed when the benchmark ends. */
export async function startLab(
  context: BenchContext,
  driver: DriverName,
  words: readonly string[] = [],
  env: Readonly<Record<string, string>> = {},
): Promise<BenchLab> {
  // Benchmarks that run on the same machine at the same time must not share a lab's namespaces.
  const lab = new TestLab('bench');
  context.defer(() => lab.remove());
  const startMs = performance.now();
  await lab.ok(['up', '--driver', driver, ...words], { timeoutMs: UP_MS, env });
  const readySeconds = (performance.now() - startMs) / 1000;
  const config = await loadKubeconfig(lab.kubeconfig, { userAgent: 'kubelab-bench' });
  const client = createClient(config, { clock: realClock, random: realRandom, log: silentLogger });
  context.defer(() => client.close());
  return { lab, driver, client, readySeconds };
}

export const SELECTOR = 'app=bench';

/**
 * Loads the test image onto every node and returns the image's name. Nothing is loaded if the driver only
 * simulates containers, or if BusyBox is missing.
 */
export async function loadImage({ lab, driver }: BenchLab): Promise<string> {
  const busybox = findBusybox();
  if (driver === 'hollow' || busybox === undefined) return TEST_IMAGE;
  const archive = join(lab.home, 'image.tar');
  await writeTestImage(archive, busybox);
  await lab.ok(['load', archive]);
  return TEST_IMAGE;
}

export async function createDeployment(client: KubeClient, image: string, replicas: number): Promise<void> {
  await client.create(Deployment, {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name: 'bench', namespace: 'default' },
    spec: {
      replicas,
      selector: { matchLabels: { app: 'bench' } },
      template: {
        metadata: { labels: { app: 'bench' } },
        spec: { terminationGracePeriodSeconds: 1, containers: [{ name: 'web', image }] },
      },
    },
  });
}

/** Resolves when the node is Ready. */
export async function nodeReady(client: KubeClient, name: string): Promise<void> {
  const isReady = async () => isNodeReady(await client.get(Node, { name }));
  await eventually(`${name} is Ready`, isReady, NODE_BACK_MS, 200);
}
