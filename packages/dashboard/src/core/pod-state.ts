import { isPodReady, isTerminating } from '@kubelab/api/pods';
import type { ContainerStatusLike, PodLike } from '@kubelab/inspect/objects';

/** The state that decides the colour of a pod on the board. */
export type PodTone = 'ready' | 'starting' | 'waiting' | 'failing' | 'leaving' | 'done';

export interface PodState {
  readonly tone: PodTone;
  /** The value of kubectl's STATUS column. */
  readonly word: string;
}

/** Normal reasons for a container to wait; every other reason is an error. */
const CALM_REASONS = new Set(['ContainerCreating', 'PodInitializing']);

export function podState(pod: PodLike): PodState {
  const { phase = 'Pending', reason } = pod.status ?? {};
  if (isTerminating(pod)) return { tone: 'leaving', word: 'Terminating' };
  if (phase === 'Succeeded') return { tone: 'done', word: 'Completed' };
  if (phase === 'Failed') return { tone: 'failing', word: reason ?? 'Failed' };
  const statuses = [...(pod.status?.initContainerStatuses ?? []), ...(pod.status?.containerStatuses ?? [])];
  const trouble = statuses.map(troubleOf).find((word) => word !== undefined);
  if (trouble !== undefined) return { tone: 'failing', word: trouble };
  if (phase === 'Running') {
    return isPodReady(pod)
      ? { tone: 'ready', word: 'Running' }
      : { tone: 'starting', word: 'Running, not ready' };
  }
  if (pod.spec?.nodeName === undefined || pod.spec.nodeName === '')
    return { tone: 'waiting', word: 'Pending' };
  return { tone: 'starting', word: 'ContainerCreating' };
}

function troubleOf({ state }: ContainerStatusLike): string | undefined {
  const waiting = state?.waiting?.reason;
  if (waiting !== undefined && !CALM_REASONS.has(waiting)) return waiting;
  const ended = state?.terminated;
  return ended !== undefined && (ended.exitCode ?? 0) !== 0 ? (ended.reason ?? 'Error') : undefined;
}
