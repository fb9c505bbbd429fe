/** Follows an explanation to its cause, and decides whether that cause is a reason for alarm. */
import type { DaemonSet, Pod, Service } from '@kubelab/api';
import { controllerOf } from '@kubelab/api/owners';
import { CAUSES } from '../why/causes.ts';
import { chainOf, type Explanation, type Facts } from '../why/facts.ts';
import { conditionsIn } from '../why/other.ts';
import { RECENT_MS, START_MS } from '../why/pods.ts';

export type Level = 'problems' | 'pending' | 'notes';

export interface Link {
  readonly facts: Facts;
  readonly found: Explanation;
}

/** Returns the object at the end of the chain of objects that wait for each other. */
export function rootOf(link: Link): Link {
  const found = chainOf(link.found).findLast(({ source }) => source !== undefined);
  return found?.source === undefined ? link : { facts: found.source, found };
}

/** Kinds that send requests to a Service, so that a fault of the Service cannot be intended. */
const CLIENTS = /^(Pod|Ingress|\w+Route)$/;

/** SCAN-2: `asked` is the object that was examined, and the link is the root of its problem. */
export function levelOf({ facts, found }: Link, asked: Facts): Level {
  const { subject, object, nowMs } = facts;
  const { cause, weight, whenOverdue } = found;
  const { severity, noteFor } = CAUSES[cause];
  if (found.culprit?.namespace === 'kube-system' && cause === 'controller') return 'problems';
  if (severity === 'note' || noteFor?.includes(subject.kind)) return 'notes';
  if (weight === 'pending' || whenOverdue !== undefined) return 'pending';
  if (subject.kind === 'Service') {
    // Endpoints follow their pods with a delay, however old the Service is.
    if (cause === 'controller') return 'pending';
    if (CLIENTS.test(asked.subject.kind) && found.isPartial !== true) return 'problems';
    // An operator creates Services for roles that no pod may have, and scales workloads to zero.
    if (['selector', 'workload'].includes(cause) && controllerOf(object as Service) !== undefined)
      return 'notes';
  }
  if (weight === 'minor') return 'notes';
  const { creationTimestamp, deletionTimestamp } = object?.metadata ?? {};
  const times = [
    creationTimestamp,
    deletionTimestamp,
    ...conditionsIn(object).map((each) => each.lastTransitionTime),
  ];
  const hasChangedIn = (ms: number) => times.some((time) => nowMs - Date.parse(time ?? '') < ms);
  if (subject.kind === 'Pod' && controllerOf(object as Pod) !== undefined) {
    // A failed pod stays in the API after its owner has replaced it.
    const isLeftOver =
      asked === facts && (object as Pod).status?.phase === 'Failed' && !hasChangedIn(RECENT_MS);
    if (isLeftOver || (severity === 'routine' && !asked.subject.kind.endsWith('Job'))) return 'notes';
  }
  const system =
    cause === 'no-nodes' && (object as DaemonSet).spec.template.spec?.nodeSelector?.['kubernetes.io/os'];
  if (system === 'windows') return 'notes';
  return severity === 'brief' && hasChangedIn(cause === 'finalizer' ? START_MS / 4 : START_MS)
    ? 'pending'
    : 'problems';
}
