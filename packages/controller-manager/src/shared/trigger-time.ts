import { getCondition } from '@kubelab/api';
import type { ObjectKey } from '@kubelab/client';
import type { CachedService } from './endpoint-address.ts';
import type { CachedPod } from './pods.ts';

/** This annotation tells proxies when the change that they are about to apply happened. */
export const TRIGGER_TIME = 'endpoints.kubernetes.io/last-change-trigger-time';

interface Known {
  readonly service: string;
  readonly pods: ReadonlyMap<string, string>;
}

/**
 * Tracks the time of the last change that affects each Service's endpoints: a change in pod readiness, or the
 * creation of the Service.
 */
export class TriggerTimes {
  readonly #known = new Map<ObjectKey, Known>();

  /** Returns the time of the earliest change since the last call, or undefined if nothing has changed. */
  next(key: ObjectKey, { metadata }: CachedService, pods: readonly CachedPod[]): string | undefined {
    const last = this.#known.get(key);
    const now = {
      service: metadata.creationTimestamp,
      pods: new Map(
        pods.flatMap((pod) => {
          const time = getCondition(pod.status?.conditions, 'Ready')?.lastTransitionTime;
          return time === undefined ? [] : [[pod.metadata.name, time] as const];
        }),
      ),
    };
    this.#known.set(key, now);
    if (last === undefined) return now.service || undefined;
    const changed = [...now.pods].flatMap(([name, time]) =>
      time > (last.pods.get(name) ?? '') ? [time] : [],
    );
    if (now.service > last.service) changed.push(now.service);
    return changed.toSorted((a, b) => (a < b ? -1 : 1))[0];
  }

  forget(key: ObjectKey): void {
    this.#known.delete(key);
  }
}
