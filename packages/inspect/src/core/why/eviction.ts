/** Explains what evicted or terminated a pod, and why. */
import type { Pod } from '@kubelab/api';
import { getCondition } from '@kubelab/api/conditions';
import type { Cause } from './causes.ts';
import { because, eventText, type Explanation, type Facts, findEvent, said } from './facts.ts';

/**
 * These patterns are tried in order against the `reason: message` text of the pod's status, its
 * DisruptionTarget condition, and its events.
 */
const ENDINGS: readonly (readonly [sign: RegExp, cause: Cause, what: string, next: string])[] = [
  [
    /^Evicted: .*The node had condition/,
    'node-pressure',
    'was rejected by its node, which was short of resources',
    '`kubectl describe node` shows the pressure. The node accepts new pods when the pressure is over.',
  ],
  [
    /^Evicted: The node was low on resource: memory/,
    'node-pressure',
    'was evicted because its node was short of memory',
    'Pods that use more than they request are evicted first: raise `resources.requests.memory`, or add a node.',
  ],
  [
    /^Evicted: The node was low on resource: pids/,
    'node-pressure',
    'was evicted because its node was short of process IDs',
    'Find the program that starts so many processes, or give this pod a higher priority.',
  ],
  [
    /^Evicted: The node was low on resource: inodes/,
    'node-pressure',
    "was evicted because its node's disk was short of inodes",
    "Delete unused files on the node's disk, or give this pod a higher priority.",
  ],
  [
    /^Evicted: The node was low on resource/,
    'node-pressure',
    "was evicted because its node's disk was nearly full",
    'Free up disk space, and request `ephemeral-storage` for what the pod writes.',
  ],
  [
    /^Evicted: Usage of EmptyDir/,
    'storage-limit',
    'was evicted because it wrote more into an emptyDir than its limit',
    "Raise the volume's `sizeLimit`, or write less.",
  ],
  [
    /^Evicted: .*ephemeral/,
    'storage-limit',
    'was evicted because its files and logs grew beyond its limit',
    'Raise `resources.limits.ephemeral-storage`, or write to a claim.',
  ],
  [
    /^DeadlineExceeded/,
    'deadline',
    'was terminated because it exceeded its deadline',
    'Raise `activeDeadlineSeconds`, or find what makes it slow.',
  ],
  [
    /^(Terminated|NodeShutdown)/,
    'node-shutdown',
    'was terminated because its node shut down',
    'Start the node with `kubelab start`, and recreate the pod unless a workload manages it.',
  ],
  [
    /^(PreemptionByScheduler|Preempted|Preempting)/,
    'preemption',
    'was evicted to make room for a pod of higher priority',
    'Give it a higher `priorityClassName`, or add a node.',
  ],
  [
    /^(EvictionByEvictionAPI)/,
    'drain',
    'was evicted through the API, for example by `kubectl drain`',
    '`kubectl get nodes` shows cordoned nodes. A PodDisruptionBudget limits such evictions.',
  ],
  [
    /^(DeletionByTaintManager|TaintManagerEviction: Marking)/,
    'taint',
    'was evicted by a NoExecute taint of its node, which a node also gets when it stops responding',
    '`kubelab status` shows whether the node is running, and `kubectl describe node` shows its taints. A toleration lets a pod stay.',
  ],
  [
    /^(DeletionByDeviceTaintManager|DeviceTaintManagerEviction: Marking)/,
    'device-taint',
    'was evicted by a NoExecute taint of one of its devices',
    'Remove the taint, or tolerate it in the ResourceClaim.',
  ],
  [
    /^DeletionByPodGC/,
    'node-deleted',
    'was removed because its node was deleted',
    'Recreate the pod unless a workload manages it.',
  ],
  [
    /^\S+: Pod was rejected/,
    'refused',
    'was rejected by its node',
    'Recreate the pod without `nodeName` so that the scheduler chooses a node, or provide what the message says is missing.',
  ],
];

/** The reasons of the events that report an eviction. */
export const EVICTION_REASONS = [
  'Evicted',
  'DeadlineExceeded',
  'Preempted',
  'Preempting',
  'TaintManagerEviction',
  'DeviceTaintManagerEviction',
];

/** Explains why a pod was evicted. Returns undefined if the pod was not evicted. */
export function whyEvicted(facts: Facts<Pod>): Explanation | undefined {
  const { status, metadata } = facts.object ?? {};
  const disruption = getCondition(status?.conditions, 'DisruptionTarget');
  // A cancelled eviction leaves its event behind, so events are only considered if the pod is being deleted.
  // A pod that the kubelet has preempted stays, and can have succeeded.
  const isGoing =
    facts.isGone ||
    metadata?.deletionTimestamp !== undefined ||
    disruption?.reason === 'TerminationByKubelet';
  const event = isGoing ? findEvent(facts, EVICTION_REASONS) : undefined;
  const signs = [
    ['status', status],
    ['condition', isGoing && disruption?.status === 'True' ? disruption : undefined],
    ['event', event],
  ] as const;
  for (const [source, { reason = '', message } = {}] of signs) {
    const sign = said(reason, message);
    const ending = ENDINGS.find(([pattern]) => pattern.test(sign));
    if (ending === undefined) continue;
    const [, cause, what, next] = ending;
    const evidence = [`${source} ${sign}`, source === 'condition' ? eventText(event) : undefined];
    return because(cause, `Pod ${facts.subject.name} ${what}.`, evidence, next);
  }
  return undefined;
}
