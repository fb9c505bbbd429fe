import { podQosClass } from '@kubelab/api';
import { type Clock, errorMessage, type Logger } from '@kubelab/component-base';
import {
  evictionMessage,
  metThresholds,
  type MetThreshold,
  mostUrgent,
  type PodUsage,
  type Pressure,
  pressureOf,
  pressureRefusal,
  rankForEviction,
  resourceOf,
} from '../core/eviction.ts';
import type { Measurements, Threshold } from '../core/eviction-thresholds.ts';
import { hasStorageLimit, type LocalUsage, storageProblem } from '../core/eviction-for-storage.ts';
import type { PodObject } from '../core/types.ts';

export interface EvictionManagerOptions {
  readonly clock: Clock;
  readonly log: Logger;
  readonly thresholds: readonly Threshold[];
  /** Interval at which the node's resources are measured. */
  readonly intervalMs: number;
  /** Time for which a pressure is still reported after it has ended, because it often returns. */
  readonly transitionMs: number;
  /** The longest grace period of a pod that is evicted because of a soft threshold. */
  readonly softGraceSeconds: number;
  measure(): Promise<Measurements>;
  /** Pods that were admitted and have not ended. */
  pods(): readonly PodObject[];
  usageOf(pod: PodObject): Promise<PodUsage>;
  localUsageOf(pod: PodObject): Promise<LocalUsage>;
  /** Deletes unused files from the disk. */
  reclaimDisk(): Promise<void>;
  evict(pod: PodObject, message: string, graceSeconds: number): void;
  /** Called when the pressures have changed. */
  onPressure(): void;
  nodeEvent(reason: string, message: string): void;
}

/** Upstream's grace period for a pod that is evicted because of a hard threshold. */
const HARD_GRACE_SECONDS = 1;
/** Longest time to wait for the end of a pod before the next one is evicted. */
const CLEAN_UP_MS_MAX = 30_000;

/**
 * Monitors the node's resources, reports pressures, and evicts one pod after another until there is enough. It also evicts pods that exceed
 * their disk limits.
 */
export class EvictionManager {
  readonly #options: EvictionManagerOptions;
  readonly #metSinceMs = new Map<Threshold, number>();
  readonly #seenAtMs = new Map<Pressure, number>();
  #pressures: ReadonlySet<Pressure> = new Set();
  #evicted: { readonly uid: string; readonly untilMs: number } | undefined;

  constructor(options: EvictionManagerOptions) {
    this.#options = options;
  }

  get pressures(): ReadonlySet<Pressure> {
    return this.#pressures;
  }

  /** The reason why a new pod is not accepted now; undefined if it is. */
  refusal(pod: PodObject): string | undefined {
    return pressureRefusal(pod, this.#pressures, podQosClass(pod) === 'BestEffort');
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock, log, intervalMs } = this.#options;
    while (!signal.aborted) {
      try {
        await this.pass();
      } catch (err) {
        log.warn('node pressure not measured', { err: errorMessage(err) });
      }
      await clock.sleep(intervalMs, signal).catch(() => undefined);
    }
  }

  /** Measures once and acts if necessary. */
  async pass(): Promise<void> {
    await this.#evictByStorage();
    if (this.#options.thresholds.length === 0) return;
    let met = metThresholds(this.#options.thresholds, await this.#options.measure());
    this.#updatePressures(met);
    if (met.some(({ threshold }) => pressureOf(threshold) === 'DiskPressure')) {
      await this.#options.reclaimDisk();
      met = metThresholds(this.#options.thresholds, await this.#options.measure());
    }
    const due = met.filter(({ threshold }) => this.#isDue(threshold));
    const urgent = mostUrgent(due);
    if (urgent !== undefined && !this.#isCleaningUp()) await this.#evictOne(urgent);
  }

  #isDue(threshold: Threshold): boolean {
    return this.#options.clock.monotonic() - (this.#metSinceMs.get(threshold) ?? 0) >= threshold.graceMs;
  }

  #isCleaningUp(): boolean {
    const evicted = this.#evicted;
    return (
      evicted !== undefined &&
      this.#options.clock.monotonic() < evicted.untilMs &&
      this.#options.pods().some(({ metadata }) => metadata.uid === evicted.uid)
    );
  }

  #updatePressures(met: readonly MetThreshold[]): void {
    const now = this.#options.clock.monotonic();
    for (const threshold of this.#options.thresholds) {
      if (!met.some((entry) => entry.threshold === threshold)) this.#metSinceMs.delete(threshold);
      else if (!this.#metSinceMs.has(threshold)) this.#metSinceMs.set(threshold, now);
    }
    for (const { threshold } of met) this.#seenAtMs.set(pressureOf(threshold), now);
    for (const [pressure, seenMs] of this.#seenAtMs) {
      if (now - seenMs > this.#options.transitionMs) this.#seenAtMs.delete(pressure);
    }
    const pressures = new Set(this.#seenAtMs.keys());
    const isSame =
      pressures.size === this.#pressures.size && [...pressures].every((one) => this.#pressures.has(one));
    if (isSame) return;
    this.#pressures = pressures;
    this.#options.onPressure();
  }

  async #evictOne(met: MetThreshold): Promise<void> {
    const { log, softGraceSeconds, clock } = this.#options;
    const { signal, graceMs } = met.threshold;
    const pods = this.#options.pods();
    const usages = new Map(
      await Promise.all(
        pods.map(async (pod) => [pod.metadata.uid, await this.#options.usageOf(pod)] as const),
      ),
    );
    const usageOf = (pod: PodObject) => usages.get(pod.metadata.uid) ?? NO_USAGE;
    const [victim] = rankForEviction(pods, signal, usageOf);
    this.#options.nodeEvent('EvictionThresholdMet', `Attempting to reclaim ${resourceOf(met.threshold)}`);
    if (victim === undefined) {
      log.warn('the node is short of something and no pod may be evicted', { signal });
      return;
    }
    const { uid, name } = victim.metadata;
    log.warn('evicting a pod', { pod: name, signal, available: met.measured.available });
    this.#evicted = { uid, untilMs: clock.monotonic() + CLEAN_UP_MS_MAX };
    const asked = victim.spec.terminationGracePeriodSeconds ?? softGraceSeconds;
    const graceSeconds = graceMs === 0 ? HARD_GRACE_SECONDS : Math.min(softGraceSeconds, asked);
    this.#options.evict(victim, evictionMessage(victim, met, usageOf(victim)), graceSeconds);
  }

  async #evictByStorage(): Promise<void> {
    for (const pod of this.#options.pods()) {
      if (!hasStorageLimit(pod)) continue;
      const problem = storageProblem(pod, await this.#options.localUsageOf(pod));
      if (problem !== undefined) this.#options.evict(pod, problem, HARD_GRACE_SECONDS);
    }
  }
}

const NO_USAGE: PodUsage = { memoryBytes: 0, diskBytes: 0, processCount: 0, containers: new Map() };
