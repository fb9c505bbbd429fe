/**
 * Node-pressure eviction: the kubelet stops pods before the node runs out of a resource. Start reading at
 * `#pass`. A running pod is evicted, with the reason `Evicted`, in two cases:
 *
 * - The node is short of memory, disk, inodes or process ids. core/eviction.ts chooses the pod.
 * - The pod has written more than its own limits allow (core/eviction-for-storage.ts).
 *
 * A new pod that pods/admit-pod.ts rejects during such a shortage gets the same reason. Evictions by other
 * components, such as for taints and preemption, are listed in core/why/eviction.ts of `inspect`.
 *
 * In Kubernetes: `synchronize` in pkg/kubelet/eviction/eviction_manager.go.
 */
import { counter, logFailure } from '@kubelab/component-base';
import type { KubeletContext } from '../context.ts';
import {
  evictionMessage,
  isCritical,
  metThresholds,
  type MetThreshold,
  mostUrgent,
  type PodUsage,
  type Pressure,
  pressureOf,
  rankForEviction,
  resourceOf,
} from '../core/eviction.ts';
import { hasStorageLimit, storageProblem } from '../core/eviction-for-storage.ts';
import type { Threshold } from '../core/eviction-thresholds.ts';
import type { PodObject } from '../core/types.ts';
import { repeat } from '../loops.ts';
import type { VolumeManager } from '../volumes/volume-manager.ts';
import type { GarbageCollector } from './garbage-collector.ts';
import type { NodeReporter } from './node-reporter.ts';
import { nodeSignals } from './node-signals.ts';
import { localUsage, podUsage } from './pod-usage.ts';

const EVICTIONS = counter('kubelet_evictions', 'Pods that were evicted because of node pressure.', [
  'eviction_signal',
]);

export interface EvictionManagerOptions extends KubeletContext {
  readonly reporter: NodeReporter;
  readonly volumes: VolumeManager;
  readonly garbage: GarbageCollector;
}

const MEASURE_MS = 10_000;
/** Upstream's grace period for a pod that is evicted because of a hard threshold. */
const HARD_GRACE_SECONDS = 1;
/** The maximum time to wait for a pod to terminate before evicting the next one. */
const CLEAN_UP_MS_MAX = 30_000;

/**
 * Monitors the node's resources, reports pressure conditions, and evicts pods one at a time until the
 * pressure is relieved. It also evicts pods that exceed their disk limits.
 */
export class EvictionManager {
  readonly #options: EvictionManagerOptions;
  readonly #metSinceMs = new Map<Threshold, number>();
  readonly #seenAtMs = new Map<Pressure, number>();
  #evicted: { readonly uid: string; readonly untilMs: number } | undefined;

  constructor(options: EvictionManagerOptions) {
    this.#options = options;
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock, log } = this.#options;
    const warn = (err: unknown) => logFailure(log, 'failed to measure node pressure', err);
    await repeat({ clock, intervalMs: MEASURE_MS, signal }, () => this.#pass(), warn);
  }

  /** Measures resource usage once, and evicts pods if necessary. */
  async #pass(): Promise<void> {
    await this.#evictByStorage();
    if (this.#options.facts.thresholds.length === 0) return;
    const { garbage, log, reporter } = this.#options;
    const met = await this.#metThresholds();
    this.#updatePressures(met);
    const urgent = mostUrgent(met.filter(({ threshold }) => this.#isDue(threshold)));
    if (urgent === undefined || this.#isCleaningUp()) return;
    const { threshold } = urgent;
    reporter.recordEvent('Warning', 'EvictionThresholdMet', `Attempting to reclaim ${resourceOf(threshold)}`);
    if (pressureOf(threshold) === 'DiskPressure') {
      await garbage.reclaim().catch((err: unknown) => logFailure(log, 'failed to reclaim disk space', err));
      if (!(await this.#metThresholds()).some((still) => still.threshold === threshold)) return;
    }
    await this.#evictOne(urgent);
  }

  async #metThresholds(): Promise<readonly MetThreshold[]> {
    const { facts, flags, runtime } = this.#options;
    const measured = await nodeSignals({
      rootDir: flags['root-dir'],
      memoryBytes: facts.size.memoryBytes,
      nodeStats: () => runtime.nodeStats(),
      imagePath: () => runtime.imagePath(),
    });
    return metThresholds(facts.thresholds, measured);
  }

  #isDue(threshold: Threshold): boolean {
    return this.#options.clock.monotonic() - (this.#metSinceMs.get(threshold) ?? 0) >= threshold.graceMs;
  }

  #isCleaningUp(): boolean {
    const evicted = this.#evicted;
    return (
      evicted !== undefined &&
      this.#options.clock.monotonic() < evicted.untilMs &&
      this.#options.workers.admitted().some(({ metadata }) => metadata.uid === evicted.uid)
    );
  }

  #updatePressures(met: readonly MetThreshold[]): void {
    const { clock, facts, flags, reporter } = this.#options;
    const now = clock.monotonic();
    for (const threshold of facts.thresholds) {
      if (!met.some((entry) => entry.threshold === threshold)) this.#metSinceMs.delete(threshold);
      else if (!this.#metSinceMs.has(threshold)) this.#metSinceMs.set(threshold, now);
    }
    for (const { threshold } of met) this.#seenAtMs.set(pressureOf(threshold), now);
    // A pressure condition stays set for a while after the pressure has ended, so that the condition does not
    // flap.
    for (const [pressure, seenMs] of this.#seenAtMs) {
      if (now - seenMs > flags['eviction-pressure-transition-period']) this.#seenAtMs.delete(pressure);
    }
    const [before, pressures] = [reporter.state.pressures, new Set(this.#seenAtMs.keys())];
    const isSame = pressures.size === before.size && [...pressures].every((one) => before.has(one));
    if (!isSame) reporter.update({ pressures });
  }

  async #evictOne(met: MetThreshold): Promise<void> {
    const { clock, flags, log } = this.#options;
    const softGraceSeconds = flags['eviction-max-pod-grace-period'];
    const { signal, graceMs } = met.threshold;
    const pods = this.#options.workers.admitted();
    const usages = new Map(
      await Promise.all(
        pods.map(async (pod) => [pod.metadata.uid, await podUsage(this.#options, pod)] as const),
      ),
    );
    const usageOf = (pod: PodObject) => usages.get(pod.metadata.uid) ?? NO_USAGE;
    const [victim] = rankForEviction(pods, signal, usageOf);
    if (victim === undefined) {
      log.warn('the node is under resource pressure, but no pod can be evicted', { signal });
      return;
    }
    const { uid, name } = victim.metadata;
    log.warn('evicting a pod', { pod: name, signal, available: met.measured.available });
    this.#evicted = { uid, untilMs: clock.monotonic() + CLEAN_UP_MS_MAX };
    const asked = victim.spec.terminationGracePeriodSeconds ?? softGraceSeconds;
    const graceSeconds = graceMs === 0 ? HARD_GRACE_SECONDS : Math.min(softGraceSeconds, asked);
    const message = evictionMessage(victim, met, usageOf(victim));
    this.#options.metrics.add(EVICTIONS, { eviction_signal: signal });
    this.#options.workers.evict(victim, { reason: 'Evicted', message, isDisruption: true }, graceSeconds);
  }

  async #evictByStorage(): Promise<void> {
    const { workers } = this.#options;
    for (const pod of workers.admitted()) {
      if (!hasStorageLimit(pod) || isCritical(pod)) continue; // EVICT-1
      const message = storageProblem(pod, await localUsage(this.#options, pod));
      if (message !== undefined) workers.evict(pod, { reason: 'Evicted', message }, HARD_GRACE_SECONDS);
    }
  }
}

const NO_USAGE: PodUsage = { memoryBytes: 0, diskBytes: 0, processCount: 0, containers: new Map() };
