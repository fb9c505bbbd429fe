import type { Pod } from '@kubelab/api';
import { summarizePod } from '@kubelab/api/pod-status';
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

/** The board asks several times for each of thousands of pods, which never change in place. */
const states = new WeakMap<PodLike, PodState>();

export function podState(pod: PodLike): PodState {
  const state = states.get(pod) ?? {
    tone: toneOf(pod),
    word: summarizePod({ spec: {}, ...pod } as Pod).reason,
  };
  states.set(pod, state);
  return state;
}

function toneOf(pod: PodLike): PodTone {
  const { phase, initContainerStatuses = [], containerStatuses = [] } = pod.status ?? {};
  if (isTerminating(pod)) return 'leaving';
  if (phase === 'Succeeded') return 'done';
  if (phase === 'Failed' || [...initContainerStatuses, ...containerStatuses].some(isFailing))
    return 'failing';
  if (phase === 'Running' && isPodReady(pod)) return 'ready';
  return pod.spec?.nodeName ? 'starting' : 'waiting';
}

function isFailing({ state }: ContainerStatusLike): boolean {
  const waiting = state?.waiting?.reason;
  return (waiting !== undefined && !CALM_REASONS.has(waiting)) || (state?.terminated?.exitCode ?? 0) !== 0;
}

/** kubectl shows readiness in another column, for which the board has no room. */
export function podStateText(pod: PodLike): string {
  const { tone, word } = podState(pod);
  return word === 'Running' && tone !== 'ready' ? 'Running, not ready' : word;
}
