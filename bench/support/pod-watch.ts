import { isPodReady, Pod } from '@kubelab/api';
import { createInformerFactory, type DeepReadonly, type Informer, type KubeClient } from '@kubelab/client';
import { realClock, realRandom, silentLogger } from '@kubelab/component-base';
import type { BenchContext } from '../core/measure.ts';
import { SELECTOR } from './bench-lab.ts';

export type WatchedPod = DeepReadonly<Pod>;

/** Tracks the benchmark's pods with a watch instead of polling, so that the measured times are exact. */
export class PodWatch {
  readonly #informer: Informer<Pod>;
  readonly #listeners = new Set<() => void>();

  private constructor(informer: Informer<Pod>) {
    this.#informer = informer;
    const tellAll = () => {
      for (const listener of this.#listeners) listener();
    };
    informer.addHandler({ onAdd: tellAll, onUpdate: tellAll, onDelete: tellAll });
  }

  static async start(context: BenchContext, client: KubeClient): Promise<PodWatch> {
    const stop = new AbortController();
    context.defer(() => stop.abort());
    const deps = { clock: realClock, random: realRandom, log: silentLogger };
    const informers = createInformerFactory(client, deps);
    const watch = new PodWatch(informers.filtered(Pod, { namespace: 'default', labelSelector: SELECTOR }));
    informers.start(stop.signal);
    await informers.waitForSync();
    return watch;
  }

  list(): WatchedPod[] {
    return this.#informer.list();
  }

  /**
   * Like `until`, but waits until `count` pods match. Each event checks only the pod that changed, so this
   * scales to thousands of pods.
   */
  async untilCount(
    what: string,
    matches: (pod: WatchedPod) => boolean,
    count: number,
    timeoutMs: number,
  ): Promise<number> {
    const matching = new Set<string>();
    const reached = Promise.withResolvers<number>();
    const see = (pod: WatchedPod, isThere = true) => {
      if (isThere && matches(pod)) matching.add(pod.metadata.uid);
      else matching.delete(pod.metadata.uid);
      if (matching.size >= count) reached.resolve(performance.now());
    };
    for (const pod of this.list()) see(pod);
    this.#informer.addHandler({
      onAdd: (pod) => see(pod),
      onUpdate: (_, pod) => see(pod),
      onDelete: (pod) => see(pod, false),
    });
    const late = () =>
      reached.reject(
        new Error(
          `timed out after ${timeoutMs / 1000} s waiting until ${what} (${matching.size} of ${count})`,
        ),
      );
    const timer = setTimeout(late, timeoutMs);
    return reached.promise.finally(() => clearTimeout(timer));
  }

  /**
   * Waits until `holds` returns true. It is called immediately and after each watch event. Resolves with the
   * value of `performance.now()` at the moment when it returned true.
   */
  until(what: string, holds: (pods: WatchedPod[]) => boolean, timeoutMs = 60_000): Promise<number> {
    return new Promise((resolve, reject) => {
      const check = () => {
        if (!holds(this.list())) return;
        this.#listeners.delete(check);
        clearTimeout(timer);
        resolve(performance.now());
      };
      const timer = setTimeout(() => {
        this.#listeners.delete(check);
        reject(new Error(`timed out after ${timeoutMs / 1000} s waiting until ${what}`));
      }, timeoutMs);
      this.#listeners.add(check);
      check();
    });
  }
}

export function isServing(pod: WatchedPod): boolean {
  return pod.metadata.deletionTimestamp === undefined && isPodReady(pod);
}
