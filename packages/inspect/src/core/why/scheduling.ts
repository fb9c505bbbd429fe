/** Explains why a pod has not been scheduled. */
import type { Deployment, Lease, Node, PersistentVolumeClaim, Pod } from '@kubelab/api';
import { getCondition, isNodeReady, lacksCniPlugin } from '@kubelab/api/conditions';
import { labelSelectorMatcher } from '@kubelab/api/labels';
import { nodeAffinityMatches } from '@kubelab/api/node-affinity';
import { controllerOf } from '@kubelab/api/owners';
import { isPodReady, isPodTerminal, isTerminating } from '@kubelab/api/pods';
import { compareQuantities } from '@kubelab/api/quantity';
import { untolerated } from '@kubelab/api/tolerations';
import { claimNamesOf } from '@kubelab/api/volume-match';
import { hostPortsClash, hostPortsOf } from '@kubelab/api/host-ports';
import { scaledValue } from '@kubelab/api/int-or-percent';
import { advise, change, type Steps } from './changes.ts';
import { whyDown } from './components.ts';
import {
  type AnyObject,
  because,
  conditionText,
  type Explanation,
  type Facts,
  kubectlIn,
  nameOf,
  patch,
  patchIn,
  said,
  some,
  through,
  title,
  wait,
} from './facts.ts';
import { CLAIMS, DEPLOYMENTS, LEASES, NODES, PODS, VOLUMES } from './kinds.ts';
import { INSTALL_CNI_STEP } from './node.ts';
import { ownedBy, selecting } from './pods.ts';
import { withQuota } from './quota.ts';
import { type Known, type Lookup, subjectOf } from './rules.ts';
import { blocksScheduling, isStranded } from './storage.ts';

export interface Unscheduled {
  nodes: readonly Node[] | undefined;
  noScheduler: Explanation | undefined;
  /** The lab's process that has tried to schedule the pod. */
  leader: string | undefined;
  /** The scheduled pods that the pod must not share a node or zone with. */
  avoided: readonly Pod[];
  /** The Deployment that is rolling out the pod. */
  rollout: Rollout | undefined;
}

interface Rollout {
  readonly deployment: Deployment;
  readonly readyPods: readonly Pod[];
  /** The ready pods from earlier templates. */
  readonly oldPods: readonly Pod[];
  readonly isMakingRoom: boolean;
}

/** The reason of an attempt that has ended with an error, and not with a verdict. */
const SCHEDULER_ERROR = 'SchedulerError';

export async function gatherUnscheduled(
  pod: Pod,
  owner: AnyObject | undefined,
  look: Lookup,
): Promise<Unscheduled & Pick<Facts, 'awaited'>> {
  const claims = await Promise.all(claimNamesOf(pod).map((name) => look.optional(look.about(CLAIMS, name))));
  const isDefault = pod.spec.schedulerName === 'default-scheduler';
  const effect = `pod ${pod.metadata.name} stays Pending`;
  const scheduled = getCondition(pod.status?.conditions, 'PodScheduled');
  const [hasFailed, isAvoiding] = [
    scheduled?.reason === SCHEDULER_ERROR,
    scheduled?.message?.includes('anti-affinity'),
  ];
  const others = isAvoiding ? ((await look.optional(look.cluster.list<Pod>(PODS))) ?? []) : [];
  return {
    avoided: others.filter(
      (other) => other.spec.nodeName && !isPodTerminal(other) && separatingKeys(pod, other).length > 0,
    ),
    noScheduler: isDefault ? await look.optional(whyDown('scheduler', effect, look)) : undefined,
    leader: hasFailed && isDefault ? await look.optional(leaderOf(look)) : undefined,
    awaited:
      claims.find((claim) => claim !== undefined && blocksScheduling(claim)) ??
      (await look.optional(strandedVolume(claims, look))),
    nodes: await look.optional(look.cluster.list<Node>(NODES)),
    rollout: owner && (await look.optional(rolloutOf(owner, look))),
  };
}

async function leaderOf(look: Lookup): Promise<string> {
  const lease = await look.in('kube-system').get<Lease>(LEASES, 'kube-scheduler');
  return /^scheduler-\d+$/.exec(lease?.spec.holderIdentity ?? '')?.[0] ?? 'scheduler-1';
}

async function strandedVolume(claims: readonly (Facts | undefined)[], look: Lookup) {
  const names = claims.map((claim) => (claim?.object as PersistentVolumeClaim | undefined)?.spec?.volumeName);
  const volumes = await Promise.all(names.map((name) => look.cluster.about(VOLUMES, name || undefined)));
  return volumes.find((volume) => volume !== undefined && isStranded(volume));
}

/**
 * Returns the topology keys of the anti-affinity terms between two pods. A `namespaceSelector` is taken to
 * match.
 */
function separatingKeys(first: Pod, second: Pod): string[] {
  const keysOf = ({ spec, metadata }: Pod, { metadata: { namespace = '', labels } }: Pod) =>
    (spec.affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? [])
      .filter(
        ({ namespaceSelector, namespaces = [metadata.namespace] }) =>
          namespaceSelector ?? namespaces.includes(namespace),
      )
      .filter(({ labelSelector }) => labelSelectorMatcher(labelSelector).matches(labels))
      .map(({ topologyKey }) => topologyKey);
  return [...keysOf(first, second), ...keysOf(second, first)];
}

async function rolloutOf(set: AnyObject, look: Lookup): Promise<Rollout | undefined> {
  const owner = controllerOf(set);
  const deployment =
    owner?.kind === 'Deployment' ? await look.get<Deployment>(DEPLOYMENTS, owner.name) : undefined;
  if (deployment === undefined) return undefined;
  const pods = await look.list<Pod>(PODS, selecting(deployment.spec.selector));
  const isNew = ownedBy(set);
  const isMakingRoom = pods.some(
    ({ metadata }) => Date.parse(metadata.deletionTimestamp ?? '') + 5000 > look.nowMs,
  );
  const readyPods = pods.filter((pod) => isPodReady(pod) && !isTerminating(pod));
  return { deployment, isMakingRoom, readyPods, oldPods: readyPods.filter((pod) => !isNew(pod)) };
}

export function whyUnscheduled(facts: Known<Pod, Unscheduled>, claim?: Explanation): Explanation {
  const { object: pod, awaited } = facts;
  const gates = (pod.spec.schedulingGates ?? []).map(({ name }) => name);
  if (gates.length > 0) {
    const remove = change('remove-gates', patch(facts, { spec: { schedulingGates: null } }));
    // A workload's next pod would have the gates again.
    const steps =
      controllerOf(pod) === undefined
        ? advise`Check the controller that should remove them. If there is none, remove them with ${remove}.`
        : advise`Check the controller that should remove them. If there is none, remove them from the workload's template.`;
    return because(
      'gate',
      `${title(facts)} is blocked by its scheduling gates.`,
      [`gates: ${gates.join(', ')}`],
      { ...steps, whenOverdue: steps.next },
    );
  }
  const scheduled = getCondition(pod.status?.conditions, 'PodScheduled');
  // The rest of the message is about evicting other pods.
  const [reasons = ''] = (scheduled?.message ?? '').split('preemption:');
  const verdict = scheduled && said('condition PodScheduled', reasons);
  const obstacle =
    awaited !== undefined && awaited.object === undefined
      ? {
          ...withQuota(
            because(
              'claim',
              `${title(awaited)} does not exist.`,
              [],
              'Create the claim, or correct its name.',
            ),
            awaited.quota,
          ),
          culprit: awaited.subject,
        }
      : claim;
  if (obstacle !== undefined) return through(`${title(facts)} is waiting for a volume.`, obstacle, verdict);
  if (facts.noScheduler !== undefined) return facts.noScheduler;
  if (scheduled === undefined) {
    const { schedulerName = 'default-scheduler' } = pod.spec;
    const next =
      schedulerName === 'default-scheduler'
        ? wait(
            'If `kubelab status` shows that no scheduler is running, start one with `kubelab start scheduler-1`.',
          )
        : 'Start the scheduler with that name, or recreate the pod without `schedulerName`.';
    return because(
      'scheduler',
      `No scheduler has looked at pod ${pod.metadata.name} yet.`,
      [`schedulerName: ${schedulerName}`],
      next,
    );
  }
  if (scheduled.reason === SCHEDULER_ERROR) {
    const log = facts.leader === undefined ? "The scheduler's log" : `\`kubelab logs ${facts.leader}\``;
    const answer = `The scheduler failed while it was placing pod ${pod.metadata.name}, and will try again.`;
    const next = `Fix the plugin, extender or object that the message names. ${log} has the details.`;
    return because('scheduler', answer, [conditionText(scheduled)], next);
  }
  const nominated = pod.status?.nominatedNodeName;
  if (nominated) {
    const answer = `${title(facts)} is waiting for the pods that it preempted on node ${nominated} to terminate.`;
    return because('starting', answer, [verdict], wait());
  }
  const found =
    whyOldPodsBlock(facts, reasons, verdict) ??
    because(
      'unschedulable',
      `${title(facts)} does not fit on any node.`,
      [verdict, ...demands(facts, reasons)],
      stepsFor(facts, reasons),
    );
  const allowed = candidates(facts);
  if (allowed[0] !== undefined && allowed.every((node) => !isNodeReady(node) || node.spec?.unschedulable))
    return { ...found, culprit: subjectOf(NODES, allowed[0]) };
  return facts.rollout?.isMakingRoom === true && allowed.length > 0 ? { ...found, weight: 'pending' } : found;
}

/** Returns the settings of the pod and its nodes that the scheduler's reasons refer to. */
function demands(facts: Known<Pod, Unscheduled>, reasons: string): (string | undefined)[] {
  const { nodeSelector, affinity, containers } = facts.object.spec;
  const required = affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms;
  const allowed = candidates(facts);
  if (allowed.length === 0)
    return [
      nodeSelector && `nodeSelector: ${JSON.stringify(nodeSelector)}`,
      required && `node affinity: ${JSON.stringify(required)}`,
    ];
  const closed = allowed.flatMap(({ metadata: { name }, spec }) => {
    if (spec?.unschedulable === true) return `node ${name} is cordoned`;
    const taint = untolerated(spec?.taints, facts.object.spec.tolerations, ['NoSchedule', 'NoExecute']);
    return taint
      ? `node ${name} has the taint ${taint.key}${taint.value ? `=${taint.value}` : ''}:${taint.effect}`
      : [];
  });
  const lacking = [...reasons.matchAll(/Insufficient (\S*\w)/g)].map(([, resource = '']) => {
    const requests = containers.flatMap(({ resources }) => resources?.requests?.[resource] ?? []).join(' + ');
    const most = allowed
      .map(({ status }) => status?.allocatable?.[resource] ?? 0)
      .toSorted(compareQuantities)
      .at(-1);
    return requests === ''
      ? undefined
      : `${resource}: its containers request ${requests}, and the largest node has ${most} for all pods`;
  });
  const avoided = (facts.avoided ?? []).map((other) => `${nameOf(other)} on ${other.spec.nodeName}`);
  return [
    ...closed.slice(0, STEPS_MAX),
    ...lacking,
    avoided[0] && `anti-affinity keeps it away from: ${some(avoided)}`,
  ];
}

/**
 * Explains a deadlocked rolling update. The new pod cannot be scheduled until an old pod is removed, but the
 * rollout does not allow removing an old pod first.
 */
function whyOldPodsBlock(
  facts: Known<Pod, Unscheduled>,
  reasons: string,
  verdict: string | undefined,
): Explanation | undefined {
  const { object: pod, rollout } = facts;
  if (rollout === undefined) return undefined;
  const { metadata, spec } = rollout.deployment;
  const most = spec.strategy?.rollingUpdate?.maxUnavailable ?? 0;
  const allowed = scaledValue(most, spec.replicas ?? 1, 'down') ?? 0;
  const isInTheWay = (old: Pod) =>
    (reasons.includes('anti-affinity') && separatingKeys(pod, old).length > 0) ||
    (reasons.includes('free ports') && hostPortsClash(hostPortsOf(pod), hostPortsOf(old))) ||
    /Insufficient|Too many pods/.test(reasons);
  if (allowed > 0 || /pod affinity|volume node affinity|topology spread/.test(reasons)) return undefined;
  if (!rollout.oldPods.some(isInTheWay) || !fitsInPlace(facts, rollout)) return undefined;

  const strategy = { rollingUpdate: { maxUnavailable: 1 } };
  const command = patchIn(facts.subject.namespace, `deployment/${metadata.name}`, { spec: { strategy } });
  return because(
    'surge',
    `${title(facts)} needs the place of an old pod, but Deployment ${metadata.name} may not remove one before the new one is ready.`,
    [verdict, `maxUnavailable: ${most}, which allows 0 pods`],
    advise`Set \`maxUnavailable: 1\` with ${change('allow-unavailable', command)}, or add a node.`,
  );
}

/**
 * Reports whether each ready pod of a Deployment can be replaced by a new one on the same node. Only then is
 * the rollout sure to finish, whichever old pod is removed first.
 */
function fitsInPlace(facts: Known<Pod, Unscheduled>, { deployment, readyPods }: Rollout): boolean {
  const { object: pod, nodes = [], avoided = [] } = facts;
  const labelOf = ({ spec }: Pod, key: string) =>
    nodes.find((node) => nameOf(node) === spec.nodeName)?.metadata.labels?.[key];
  const requests = ({ spec }: Pod) =>
    JSON.stringify(spec.containers.map(({ resources }) => resources?.requests));
  const usable = candidates(facts)
    .filter((node) => node.spec?.unschedulable !== true && blockingTaint(node, pod) === undefined)
    .map(nameOf);
  const strangers = avoided.filter(
    ({ metadata }) => !readyPods.some((own) => own.metadata.uid === metadata.uid),
  );

  const keepsOff = (other: Pod, place: Pod, keys: readonly string[]) =>
    keys.some((key) => labelOf(other, key) === labelOf(place, key));
  const collide = (one: Pod, other: Pod) =>
    keepsOff(one, other, separatingKeys(pod, pod)) ||
    (hostPortsOf(pod).length > 0 && one.spec.nodeName === other.spec.nodeName);
  const isReplaceable = (own: Pod) =>
    usable.includes(own.spec.nodeName ?? '') &&
    requests(own) === requests(pod) &&
    !strangers.some((other) => keepsOff(other, own, separatingKeys(pod, other))) &&
    !readyPods.some((other) => other !== own && collide(other, own));

  return readyPods.length >= (deployment.spec.replicas ?? 1) && readyPods.every(isReplaceable);
}

/** A cordon's taint does not count. */
function blockingTaint(node: Node, pod: Pod) {
  const taints = node.spec?.taints?.filter(({ key }) => key !== 'node.kubernetes.io/unschedulable');
  return untolerated(taints, pod.spec.tolerations, ['NoSchedule', 'NoExecute']);
}

/** Returns the nodes that match the pod's node selector and node affinity. */
function candidates({ nodes = [], object }: Known<Pod, Unscheduled>): Node[] {
  return nodes.filter((node) => nodeAffinityMatches(object, node));
}

/** A remark that adds context to the suggested steps. It is not a step itself. */
const VOLUME_REMARK = 'Its volume can only be used on certain nodes, so one of those must accept the pod.';
const STEPS: readonly (readonly [reason: RegExp, step: string])[] = [
  [/Insufficient/, "Lower the pod's `resources.requests`, or add a node that has enough room."],
  [/Too many pods/, 'Add a node, or scale down a workload that you do not need.'],
  [/anti-affinity/, 'Relax the `podAntiAffinity`, run fewer replicas, or add a node.'],
  [/pod affinity/, 'Start the pods that its `podAffinity` selects, or correct that rule.'],
  [/topology spread/, 'Relax its `topologySpreadConstraints`, or give the nodes the label in `topologyKey`.'],
  [/free ports/, 'Change or remove its `hostPort`, or add a node.'],
  [/available persistent volumes/, 'Create a PersistentVolume that matches its claim.'],
  [
    /ReadWriteOncePod/,
    'Use another claim, or stop the other pod that uses this one if you no longer need it.',
  ],
  [
    /allocate all claims|resourceclaim/i,
    'Check with `kubectl get resourceclaims,resourceslices` that its claims exist and that a matching device is free.',
  ],
  [/volume node affinity|PersistentVolume's node affinity/, VOLUME_REMARK],
  [/no nodes available/, 'Add a node with `kubelab up --nodes 1`.'],
];
const STEPS_MAX = 3;

/**
 * Suggests one step for each reason that the scheduler reports. Steps that restore a node come first, because
 * they do not require a new pod.
 */
function stepsFor(facts: Known<Pod, Unscheduled>, reasons: string): Steps {
  const { nodes = [], object: pod } = facts;
  const allowed = candidates(facts);
  if (nodes.length > 0 && allowed.length === 0) return selectorStep(pod.spec, nodes);
  const ofNodes = new Map(
    allowed.flatMap((node) => nodeStep(node, pod) ?? []).map((step) => [step.next, step]),
  );
  const [first = lastStep(allowed, pod), ...more] = [
    ...[...ofNodes.values()].slice(0, STEPS_MAX - 1),
    ...STEPS.filter(([reason]) => reason.test(reasons)).map(([, next]) => ({ next })),
  ].slice(0, STEPS_MAX);
  return more.reduce(
    (all: Steps, step) => advise`${all} ${step.next === VOLUME_REMARK ? '' : 'Or: '}${step}`,
    first,
  );
}

/**
 * A node that is reserved for a role, such as the control plane, is only suggested if no other node matches.
 */
function lastStep(allowed: readonly Node[], pod: Pod): Steps {
  const keys = allowed.map((node) => blockingTaint(node, pod)?.key ?? '');
  return keys.length > 0 && keys.every((key) => key.startsWith('node-role.'))
    ? advise`To run it on such a node, add \`tolerations: [{key: ${keys[0]}, operator: Exists}]\` to the pod's spec.`
    : advise`Change the pod to avoid the scheduler's reasons, or add a node that meets its requirements.`;
}

function nodeStep(node: Node, pod: Pod): Steps | undefined {
  const { name } = node.metadata;
  const taint = blockingTaint(node, pod);
  const ask = `\`kubelab why node/${name}\``;
  if (lacksCniPlugin(node.status?.conditions)) return { next: INSTALL_CNI_STEP };
  if (getCondition(node.status?.conditions, 'Ready')?.status === 'False')
    return advise`Find out why node ${name} is not ready with ${ask}.`;
  if (!isNodeReady(node))
    return advise`Start node ${name} with ${change('start-member', `\`kubelab start ${name}\``)}.`;
  if (taint?.key.startsWith('node-role.')) return undefined;
  if (node.spec?.unschedulable === true)
    return taint === undefined
      ? advise`Uncordon node ${name} with ${change('uncordon', kubectlIn(undefined, 'uncordon', name))}.`
      : advise`To use node ${name}, uncordon it and add a toleration for ${taint.key}.`;
  if (taint === undefined) return undefined;
  if (taint.key.startsWith('node.kubernetes.io/'))
    return advise`Find out why node ${name} has the taint ${taint.key} with ${ask}.`;
  const remove = change(
    'remove-taint',
    kubectlIn(undefined, 'taint', 'node', name, `${taint.key}:${taint.effect}-`),
  );
  return advise`Add a toleration for ${taint.key}, or remove the taint with ${remove}.`;
}

/** Returns the nodes' labels that have a key of the selector, but another value. */
export function conflictingLabels({ nodeSelector = {} }: Pod['spec'], nodes: readonly Node[]): string[] {
  const all = Object.entries(nodeSelector).flatMap(([key, value]) =>
    nodes.flatMap(({ metadata: { labels = {} } }) =>
      (labels[key] ?? value) === value ? [] : `${key}=${labels[key]}`,
    ),
  );
  return [...new Set(all)];
}

/**
 * Returns advice for a pod or pod template whose node selector and affinity match no node. It offers no
 * command, because a label that is not true of a node misleads every other workload.
 */
export function selectorStep(spec: Pod['spec'], nodes: readonly Node[]): Steps {
  const present = conflictingLabels(spec, nodes);
  if (present.length > 0)
    return advise`Correct the \`nodeSelector\`, or add a node that matches it. The nodes have ${some(present)}.`;
  return advise`Correct the \`nodeSelector\` or node affinity, or label a node that really has this property.
    \`kubectl get nodes --show-labels\` shows the labels that nodes have.`;
}
