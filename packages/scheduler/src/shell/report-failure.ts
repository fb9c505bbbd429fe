import { getCondition, objectKey, setCondition } from '@kubelab/api';
import type { ControllerDeps } from '@kubelab/client';
import { errorMessage, rfc3339 } from '@kubelab/component-base';
import type { AnyPod } from '../core/pod-info.ts';
import { patchPodStatus } from './pod-status.ts';

export interface Failure {
  readonly reason: 'Unschedulable' | 'SchedulerError';
  readonly message: string;
  readonly nominatedNodeName?: string | undefined;
}

/**
 * Reports why a pod could not be scheduled, in an event and in the `PodScheduled` condition. An unchanged
 * condition is not written again, so that the scheduler's own write does not requeue any pod.
 */
export function reportFailure(
  pod: AnyPod,
  failure: Failure,
  deps: Pick<ControllerDeps, 'client' | 'events' | 'clock' | 'log'>,
): void {
  const { client, events, clock, log } = deps;
  const { reason, message, nominatedNodeName } = failure;
  events.event(pod, 'Warning', 'FailedScheduling', message);
  const old = getCondition(pod.status?.conditions, 'PodScheduled');
  const observedGeneration = pod.metadata.generation;
  const isKnown =
    old?.status === 'False' &&
    old.reason === reason &&
    old.message === message &&
    old.observedGeneration === observedGeneration;
  const isNominated = nominatedNodeName === undefined || pod.status?.nominatedNodeName === nominatedNodeName;
  if (isKnown && isNominated) return;
  const condition = { type: 'PodScheduled', status: 'False', reason, message, observedGeneration };
  const conditions = setCondition(old === undefined ? [] : [old], condition, rfc3339(clock.now()));
  const status = nominatedNodeName === undefined ? { conditions } : { conditions, nominatedNodeName };
  patchPodStatus(client, pod, status).catch((error: unknown) =>
    log.info('failed to update pod condition', { key: objectKey(pod), err: errorMessage(error) }),
  );
}
