/** Follows an explanation to its cause, and decides whether that cause is a reason for alarm. */
import type { Pod } from '@kubelab/api';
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
export function levelOf(root: Link, asked: Facts): Level {
  const { cause, weight, whenOverdue, culprit } = root.found;
  const { severity, noteFor } = CAUSES[cause];
  if (culprit?.namespace === 'kube-system' && cause === 'controller') return 'problems';
  if (severity === 'note' || noteFor?.includes(asked.subject.kind) || isHistory(asked)) return 'notes';
  if (weight === 'pending' || whenOverdue !== undefined) return 'pending';

  if (isNeededByClient(root, asked)) return 'problems';
  if (weight === 'note' || isLeftIdleByOperator(root)) return 'notes';
  if (isWarning(root.found) || isUncertain(asked)) return 'warnings';
  if (isReplacedByOwner(root, asked)) return 'notes';

  const patienceMs = cause === 'finalizer' ? START_MS / 4 : START_MS;
  return severity === 'brief' && hasChangedIn(root.facts, patienceMs) ? 'pending' : 'problems';
}

/** A Service without pods may be unused, but not if something sends requests to it. */
function isNeededByClient({ facts, found }: Link, asked: Facts): boolean {
  const mayBeUnused = facts.subject.kind === 'Service' || ['workload', 'no-nodes'].includes(found.cause);
  return mayBeUnused && CLIENTS.test(asked.subject.kind) && found.isPartial !== true;
}

/** An operator creates Services for roles that no pod may have, and scales workloads to zero. */
function isLeftIdleByOperator({ facts: { subject, object }, found: { cause } }: Link): boolean {
  const isIdle = cause === 'workload' || (cause === 'selector' && subject.kind === 'Service');
  return isIdle && object !== undefined && controllerOf(object) !== undefined;
}

/** A workload replaces a pod that is evicted or fails. A failed pod stays in the API afterwards. */
function isReplacedByOwner({ facts, found }: Link, asked: Facts): boolean {
  const pod = facts.object as Pod;
  if (facts.subject.kind !== 'Pod' || controllerOf(pod) === undefined) return false;

  const isLeftOver = asked === facts && pod.status?.phase === 'Failed' && !hasChangedIn(facts, RECENT_MS);
  return isLeftOver || (CAUSES[found.cause].severity === 'routine' && !asked.subject.kind.endsWith('Job'));
}

function hasChangedIn({ object, nowMs }: Facts, ms: number): boolean {
  const { creationTimestamp, deletionTimestamp } = object?.metadata ?? {};
  const transitions = conditionsIn(object).map((each) => each.lastTransitionTime);
  return [creationTimestamp, deletionTimestamp, ...transitions].some(
    (time) => nowMs - Date.parse(time ?? '') < ms,
  );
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

/**
 * A role's mistake only matters if it is bound. For a kind without rules, only a deletion and readiness have
 * a known meaning.
 */
function isUncertain({ subject, object }: Facts): boolean {
  if (object === undefined || isTerminating(object)) return false;
  if (hasRules(subject)) return subject.kind.endsWith('Role');
  return !conditionsIn(object).some(
    ({ type, status }) => /^(Ready|Available)$/.test(type) && status === 'False',
  );
}
