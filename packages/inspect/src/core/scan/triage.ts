/** Follows an explanation to its cause, and decides whether that cause is a reason for alarm. */
import type { DaemonSet, Pod } from '@kubelab/api';
import { controllerOf } from '@kubelab/api/owners';
import { isTerminating } from '@kubelab/api/pods';
import { hasRules } from '../why/all-rules.ts';
import { CAUSES } from '../why/causes.ts';
import { chainOf, type Explanation, type Facts, isWarning } from '../why/facts.ts';
import { conditionsIn } from '../why/other.ts';
import { RECENT_MS, START_MS } from '../why/pods.ts';

export type Level = 'problems' | 'pending' | 'warnings' | 'notes';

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
  if (severity === 'note' || noteFor?.includes(asked.subject.kind) || isHistory(asked)) return 'notes';
  if (weight === 'pending' || whenOverdue !== undefined) return 'pending';
  if (subject.kind === 'Service' || cause === 'workload') {
    if (CLIENTS.test(asked.subject.kind) && found.isPartial !== true) return 'problems';
    // An operator creates Services for roles that no pod may have, and scales workloads to zero.
    if (['selector', 'workload'].includes(cause) && object && controllerOf(object) !== undefined)
      return 'notes';
  }
  if (weight === 'note') return 'notes';
  if (isWarning(found) || isUncertain(asked)) return 'warnings';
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

/** A Job reports its failed pods, and a CronJob its failed Jobs, for as long as they matter. */
function isHistory({ subject, object }: Facts): boolean {
  const owner = object && !isTerminating(object) ? controllerOf(object)?.kind : undefined;
  if (subject.kind === 'Pod') return owner === 'Job' && (object as Pod).status?.phase === 'Failed';
  return (
    owner === 'CronJob' &&
    conditionsIn(object).some(({ type, status }) => type === 'Failed' && status === 'True')
  );
}

/** A role's mistake only matters if it is bound. For a kind without rules, only a deletion and readiness have a known meaning. */
function isUncertain({ subject, object }: Facts): boolean {
  if (object === undefined || isTerminating(object)) return false;
  if (hasRules(subject)) return subject.kind.endsWith('Role');
  return !conditionsIn(object).some(
    ({ type, status }) => /^(Ready|Available)$/.test(type) && status === 'False',
  );
}
