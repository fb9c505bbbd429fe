import { setTimeout as delay } from 'node:timers/promises';
import { cpuNanoseconds } from '@kubelab/component-base/processes';
import type { Part } from '@kubelab/lab/plan';
import type { Unit } from '../core/measure.ts';
import { TEMPLATE } from '../support/pod-template.ts';
import { rssMegabytes, totalOf } from '../support/usage.ts';
import type { Plane } from './plane.ts';

export interface Size {
  readonly pods: number;
  readonly nodes: number;
}

export interface Figure {
  readonly what: string;
  readonly unit: Unit;
  /** The target: an upper limit for kubelab's value divided by upstream's value. */
  readonly atMost?: number;
}

/**
 * A workload that runs on a fresh control plane. `figures` describes its result rows, keyed by the names that
 * `--rows` accepts.
 */
export interface Trial {
  readonly figures: Readonly<Record<string, Figure>>;
  /** Runs the workload and returns the value of each row. Rows that were not requested may be omitted. */
  run(plane: Plane, size: Size, isWanted: (row: string) => boolean): Promise<Record<string, number>>;
}

export const SERVERS: readonly Part[] = ['apiserver', 'etcd'];
export const PODS = '/api/v1/namespaces/default/pods';

const REQUESTS_AT_ONCE = 8;
const QUIET_MS = 100;
const QUIET_CPU_MS = 10;
const QUIET_TRIES_MAX = 50;

export async function cpuMs(plane: Plane, parts: readonly Part[]): Promise<number> {
  return (await totalOf(plane.pidsOf(parts), cpuNanoseconds)) / 1e6;
}

/**
 * Waits until the components are idle and returns their total CPU time, so that deferred work is included.
 */
export async function settledCpuMs(plane: Plane, parts: readonly Part[]): Promise<number> {
  let usedMs = await cpuMs(plane, parts);
  for (let i = 0, beforeMs = -Infinity; usedMs - beforeMs > QUIET_CPU_MS && i < QUIET_TRIES_MAX; i++) {
    await delay(QUIET_MS);
    [beforeMs, usedMs] = [usedMs, await cpuMs(plane, parts)];
  }
  return usedMs;
}

/**
 * Returns the components' total resident set size (RSS) in MB. The proportional set size (PSS) would favour
 * kubelab, because it would charge part of the shared Node.js binary to the benchmark process.
 */
export async function megabytes(plane: Plane, parts: readonly Part[]): Promise<number> {
  return totalOf(plane.pidsOf(parts), rssMegabytes);
}

/**
 * Calls `work` for each index from 0 to `count - 1`, using several concurrent workers as a controller would.
 */
export async function byWorkers(
  count: number,
  work: (i: number) => Promise<unknown>,
  workers = REQUESTS_AT_ONCE,
): Promise<void> {
  let next = 0;
  const worker = async () => {
    while (next < count) await work(next++);
  };
  await Promise.all(Array.from({ length: workers }, worker));
}

export function createPod({ wire }: Plane, name: string): Promise<unknown> {
  const metadata = { ...TEMPLATE.metadata, name };
  return wire.send('POST', PODS, { apiVersion: 'v1', kind: 'Pod', metadata, spec: TEMPLATE.spec });
}
