import type { Pod } from '@kubelab/api';
import type { EventRecorder } from '@kubelab/client';
import { DEFAULT_SCHEDULER_NAME } from '../profile.ts';

/**
 * Returns a recorder that names a pod's profile as the source of the pod's events. The first profile is the
 * source of all other events.
 */
export function recorderByProfile(
  names: readonly string[],
  recorderOf: (component: string) => EventRecorder,
): EventRecorder {
  const recorders = new Map<string | undefined, EventRecorder>(names.map((name) => [name, recorderOf(name)]));
  const [first = recorderOf(DEFAULT_SCHEDULER_NAME)] = recorders.values();
  return {
    event: (about, ...rest) =>
      (recorders.get((about as Partial<Pod>).spec?.schedulerName) ?? first).event(about, ...rest),
  };
}
