/** Explains why a pod has not been scheduled. */
import type { Deployment, Node, Pod } from '@kubelab/api';
import { getCondition, isNodeReady, lacksCniPlugin } from '@kubelab/api/conditions';
import { labelSelectorMatcher } from '@kubelab/api/labels';
import { nodeAffinityMatches } from '@kubelab/api/node-affinity';
import { controllerOf } from '@kubelab/api/owners';
import { isPodReady, isTerminating } from '@kubelab/api/pods';
import { compareQuantities } from '@kubelab/api/quantity';
import { untolerated } from '@kubelab/api/tolerations';
import { whyDown } from './components.ts';
import {
  type AnyObject,
  because,
  type Explanation,
  type Facts,
  kubectlIn,
  patch,
  patchIn,
  said,
  through,
  title,
  wait,
} from './facts.ts';
import { CLAIMS, DEPLOYMENTS, NODES, PODS } from './kinds.ts';
import { INSTALL_CNI_STEP } from './node.ts';
import { claimsOf, ownedBy, selecting } from './pods.ts';
import { withQuota } from './quota.ts';
import { type Known, type Lookup, subjectOf } from './rules.ts';
import { blocksScheduling } from './storage.ts';

export interface Unscheduled {
  nodes: readonly Node[] | undefined;
  noScheduler: Explanation | undefined;
  /** The Deployment that is rolling out the pod, and that Deployment's running pods from earlier templates. */
  rollout:
    | { readonly deployment: Deployment; readonly oldPods: readonly Pod[]; readonly isMakingRoom: boolean }
    | undefined;
}

export async function gatherUnscheduled(
  pod: Pod,
  owner: AnyObject | undefined,
  look: Lookup,
): Promise<Unscheduled & Pick<Facts, 'awaited'>> {
  const claims = await Promise.all(claimsOf(pod).map((name) => look.optional(look.about(CLAIMS, name))));
  const isDefault = pod.spec.schedulerName === 'default-scheduler';
  const effect = `pod ${pod.metadata.name} stays Pending`;
  return {
    noScheduler: isDefault ? await look.optional(whyDown('scheduler', effect, look)) : undefined,
    awaited: claims.find((claim) => claim !== undefined && blocksScheduling(claim)),
    nodes: await look.optional(look.cluster.list<Node>(NODES)),
    rollout: owner && (await look.optional(rolloutOf(owner, look))),
  };
}

async function rolloutOf(set: AnyObject, look: Lookup): Promise<Unscheduled['rollout']> {
  const owner = controllerOf(set);
  const deployment =
    owner?.kind === 'Deployment' ? await look.get<Deployment>(DEPLOYMENTS, owner.name) : undefined;
  if (deployment === undefined) return undefined;
  const pods = await look.list<Pod>(PODS, selecting(deployment.spec.selector));
  const isNew = ownedBy(set);
  const isMakingRoom = pods.some(
    ({ metadata }) => Date.parse(metadata.deletionTimestamp ?? '') + 5000 > look.nowMs,
  );
  return {
    deployment,
    isMakingRoom,
    oldPods: pods.filter((pod) => !isNew(pod) && isPodReady(pod) && !isTerminating(pod)),
  };
}

export function whyUnscheduled(facts: Known<Pod, Unscheduled>, claim?: Explanation): Explanation {
  const { object: pod, awaited } = facts;
  const gates = (pod.spec.schedulingGates ?? []).map(({ name }) => name);
  if (gates.length > 0) {
    const next = `Wait for the controller that added them, or remove them with ${patch(facts, { spec: { schedulingGates: null } })}.`;
    return because(
      'gate',
      `${title(facts)} is blocked by its scheduling gates.`,
      [`gates: ${gates.join(', ')}`],
      { next, whenOverdue: next },
    );
  }
  const scheduled = getCondition(pod.status?.conditions, 'PodScheduled');
  // The rest of the message is about evicting other pods.
  const [reasons = ''] = (scheduled?.message ?? '').split(/no new claims to deallocate|preemption:/);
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
  return [...closed.slice(0, STEPS_MAX), ...lacking];
}

/**
 * Explains a deadlocked rolling update. The new pod cannot be scheduled until an old pod is removed, but the rollout does not allow
 * removing an old pod first.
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
  const allowed =
    typeof most === 'number' ? most : Math.floor((Number.parseInt(most, 10) * (spec.replicas ?? 1)) / 100);
  const containers = (one: Pod) => one.spec.containers;
  const hostPorts = (one: Pod) =>
    containers(one).flatMap(({ ports = [] }) => ports.flatMap(({ hostPort }) => hostPort || []));
  const requests = (one: Pod) => JSON.stringify(containers(one).map(({ resources }) => resources?.requests));
  const repels = (one: Pod, other: Pod) =>
    (one.spec.affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? []).some(
      ({ labelSelector }) => labelSelectorMatcher(labelSelector).matches(other.metadata.labels),
    );
  const isInTheWay = (old: Pod) =>
    (reasons.includes('anti-affinity') && (repels(pod, old) || repels(old, pod))) ||
    (reasons.includes('free ports') && hostPorts(old).some((port) => hostPorts(pod).includes(port))) ||
    (/Insufficient|Too many pods/.test(reasons) && requests(old) === requests(pod));
  const canUse = ({ spec: { nodeName } }: Pod) =>
    candidates(facts).some((node) => node.metadata.name === nodeName && node.spec?.unschedulable !== true);
  if (allowed > 0 || !rollout.oldPods.some((old) => canUse(old) && isInTheWay(old))) return undefined;
  const change = { spec: { strategy: { rollingUpdate: { maxUnavailable: 1 } } } };
  const command = patchIn(facts.subject.namespace, `deployment/${metadata.name}`, change);
  return because(
    'surge',
    `${title(facts)} needs the place of an old pod, but Deployment ${metadata.name} may not remove one before the new one is ready.`,
    [verdict, `maxUnavailable: ${most}, which allows 0 pods`],
    `Set \`maxUnavailable: 1\` with ${command}, or add a node.`,
  );
}

/** Returns the nodes that match the pod's node selector and node affinity. */
function candidates({ nodes = [], object }: Known<Pod, Unscheduled>): Node[] {
  return nodes.filter((node) => nodeAffinityMatches(object, node));
}

/** A remark that adds context to the suggested steps. It is not a step itself. */
const VOLUME_REMARK = 'Its volume can only be used on certain nodes, so one of those must accept the pod.';
const STEPS: readonly (readonly [reason: RegExp, step: string])[] = [
  [/Insufficient/, "Lower the pod's `resources.requests`, or add a node that has enough room."],
  [/Too many pods/, 'Delete some pods, or add a node.'],
  [
    /anti-affinity/,
    'Relax the `podAntiAffinity`, run fewer replicas, or add a node. During a rolling update, `maxUnavailable: 1` frees a place.',
  ],
  [/pod affinity/, 'Start the pods that its `podAffinity` selects, or correct that rule.'],
  [/topology spread/, 'Relax its `topologySpreadConstraints`, or give the nodes the label in `topologyKey`.'],
  [/free ports/, 'Change or remove its `hostPort`, or add a node.'],
  [/available persistent volumes/, 'Create a PersistentVolume that matches its claim.'],
  [/ReadWriteOncePod/, 'Delete the other pod that uses its claim.'],
  [
    /allocate all claims|resourceclaim/i,
    'Check with `kubectl get resourceclaims,resourceslices` that its claims exist and that a matching device is free.',
  ],
  [/volume node affinity|PersistentVolume's node affinity/, VOLUME_REMARK],
  [/no nodes available/, 'Add a node with `kubelab up --nodes 1`.'],
];
const STEPS_MAX = 3;

/**
 * Suggests one step for each reason that the scheduler reports. Steps that restore a node come first, because they do not require a new
 * pod.
 */
function stepsFor(facts: Known<Pod, Unscheduled>, reasons: string): string {
  const { spec } = facts.object;
  const allowed = candidates(facts);
  const steps = allowed.flatMap((node) => {
    const { name } = node.metadata;
    const taint = untolerated(node.spec?.taints, spec.tolerations, ['NoSchedule', 'NoExecute']);
    if (lacksCniPlugin(node.status?.conditions)) return INSTALL_CNI_STEP;
    if (!isNodeReady(node)) return `Start node ${name} with \`kubelab start ${name}\`.`;
    if (node.spec?.unschedulable === true)
      return `Uncordon node ${name} with ${kubectlIn(undefined, 'uncordon', name)}.`;
    if (taint === undefined || taint.key.startsWith('node-role.')) return [];
    if (taint.key.startsWith('node.kubernetes.io/'))
      return `Find out why node ${name} has the taint ${taint.key} with \`kubelab why node/${name}\`.`;
    const remove = kubectlIn(undefined, 'taint', 'node', name, `${taint.key}:${taint.effect}-`);
    return `Add a toleration for ${taint.key}, or remove the taint with ${remove}.`;
  });
  const [first] = facts.nodes ?? [];
  if (first !== undefined && allowed.length === 0) return selectorStep(spec, first.metadata.name);
  const all = [
    ...[...new Set(steps)].slice(0, STEPS_MAX - 1),
    ...STEPS.filter(([reason]) => reason.test(reasons)).map(([, step]) => step),
  ];
  return (
    all
      .slice(0, STEPS_MAX)
      .map((step, index) => (index === 0 || step === VOLUME_REMARK ? step : `Or: ${step}`))
      .join(' ') ||
    "Change the pod to avoid the scheduler's reasons, or add a node that meets its requirements."
  );
}

/** Returns advice on how to fix a pod or pod template whose node selector and affinity do not match any node. */
export function selectorStep({ nodeSelector = {}, affinity }: Pod['spec'], node = 'NODE'): string {
  const labels = Object.entries(nodeSelector).map(([key, value]) => `${key}=${value}`);
  // Do not suggest changing a node's well-known labels. They describe facts about the node, so changing them would only hide the mistake.
  if (
    labels.length === 0 ||
    affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution ||
    labels.some((label) => label.startsWith('kubernetes.io/'))
  )
    return 'Correct the `nodeSelector` or node affinity. `kubectl get nodes --show-labels` shows the labels that nodes have.';
  const command = kubectlIn(undefined, 'label', 'node', node, ...labels, '--overwrite');
  return `Correct the \`nodeSelector\`, or label a node, for example with ${command}.`;
}
