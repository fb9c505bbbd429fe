/** Explains why a pod is not running, is stuck in Terminating, or no longer exists. */
import type { ContainerStatus, NetworkPolicy, Node, Pod, PodTemplateSpec } from '@kubelab/api';
import { humanDuration } from '@kubelab/api/age';
import { getCondition, isNodeReady } from '@kubelab/api/conditions';
import { controllerOf } from '@kubelab/api/owners';
import { isMemberPod, isPodReady, isPodTerminal, isTerminating } from '@kubelab/api/pods';
import { advise, change } from './changes.ts';
import { withCniPlugin } from './cni-plugin.ts';
import { memberOf, reviveStep } from './components.ts';
import { gatherSimilar, whyContainer, whyEnded } from './container.ts';
import { imageNotes } from './image.ts';
import { deletionRules } from './deletion.ts';
import { whyEvicted } from './eviction.ts';
import {
  type AnyObject,
  because,
  conditionText,
  eventText,
  type Explanation,
  type Facts,
  findEvent,
  type Finding,
  healthy,
  isProblem,
  kubectl,
  said,
  some,
  through,
  timeOf,
  title,
  wait,
} from './facts.ts';
import {
  DAEMON_SETS,
  NETWORK_POLICIES,
  NODES,
  REPLICA_SETS,
  REPLICATION_CONTROLLERS,
  STATEFUL_SETS,
} from './kinds.ts';
import { whyNoHeartbeat } from './leases.ts';
import { restrictionOf } from './network-policy.ts';
import { isSilent, lostNodeStep, whyNotReady } from './node.ts';
import { isFlapping, isPlannedExit, lossWarning, RECENT_MS, runMsOf, START_MS, statusesOf } from './pods.ts';
import { gatherPrograms, type Programs, withPrograms } from './program.ts';
import { whyNoCertificates } from './projected-certificates.ts';
import { gatherRecentChanges, type RecentChanges, withRecentChanges } from './recent-changes.ts';
import { type Known, type Lookup, type Rules, subjectOf } from './rules.ts';
import { gatherUnscheduled, type Unscheduled, whyUnscheduled } from './scheduling.ts';

interface Owner extends AnyObject {
  readonly spec?: {
    readonly template?: PodTemplateSpec;
    readonly updateStrategy?: { readonly rollingUpdate?: { readonly partition?: number } };
    readonly ordinals?: { readonly start?: number };
  };
  readonly status?: { readonly updateRevision?: string };
}

interface Related extends Unscheduled, Programs {
  /** The pod's owner. It is only fetched if the pod is not ready. */
  owner: Owner | undefined;
  /** True if the node could not be read, in which case it may still exist. */
  isNodeUnread: boolean;
  /** What keeps the kubelet of a node that is not ready from renewing its Lease. */
  noHeartbeat: Explanation | undefined;
  recent: RecentChanges | undefined;
  similar: Awaited<ReturnType<typeof gatherSimilar>>;
  noCertificates: Explanation | undefined;
  policies: readonly NetworkPolicy[] | undefined;
}

export const podRules: Rules<Pod, Related> = {
  async gather(pod, look) {
    const { nodeName } = pod.spec;
    if (isMemberPod(pod)) return {};
    const deletion = isTerminating(pod) ? await deletionRules.gather?.(pod, look) : undefined;
    const owner = isPodReady(pod) ? undefined : await look.optional(ownerOf(pod, look));
    if (nodeName === undefined) return deletion ?? { owner, ...(await gatherUnscheduled(pod, owner, look)) };
    const read = await look.optional(look.cluster.get<Node>(NODES, nodeName).then((node) => ({ node })));
    const policies = await look.optional(look.list<NetworkPolicy>(NETWORK_POLICIES));
    const canAsk = read?.node !== undefined && isNodeReady(read.node) && pod.status?.phase !== 'Succeeded';
    const programs = deletion === undefined && canAsk ? await gatherPrograms(pod, look) : undefined;
    const errorsMs = programs?.programs.flatMap(({ errors }) => errors?.sinceMs ?? []) ?? [];
    const isFailing =
      !isPodReady(pod) || errorsMs.length > 0 || statusesOf(pod).some((each) => isFlapping(each, look.nowMs));
    const recent =
      programs && isFailing ? await look.optional(gatherRecentChanges(pod, errorsMs, look)) : undefined;
    const similar = isPodReady(pod) ? new Map() : await gatherSimilar(pod, look);
    return {
      ...deletion,
      ...programs,
      ...read,
      recent,
      similar,
      noCertificates: isPodReady(pod) ? undefined : await look.optional(whyNoCertificates(pod, look)),
      owner,
      policies,
      noHeartbeat:
        read?.node && isSilent(read.node) ? await look.optional(whyNoHeartbeat(nodeName, look)) : undefined,
      isNodeUnread: read === undefined,
    };
  },
  explain(facts, awaited) {
    if (isTerminating(facts.object)) return whyTerminating(facts, awaited);
    const own = withPolicies(
      facts,
      whyEvicted(facts) ?? withPrograms(facts, whyPod(facts, awaited), awaited),
    );
    const found = facts.object.spec.hostNetwork === true ? own : withCniPlugin(facts.node, own);
    const owner = controllerOf(facts.object);
    if (!isProblem(found) || ['starting', 'node'].includes(found.cause) || found.weight || !isOutdated(facts))
      return withRecentChanges(found, facts.recent);
    const answer = `${title(facts)} was created from an older template, and ${owner?.kind} ${owner?.name} does not replace it by itself.`;
    const remove = change(
      'replace-pod',
      kubectl(facts, 'delete', 'pod', facts.subject.name),
      lossWarning(facts.object),
    );
    const next = advise`Delete it with ${remove}. Its replacement uses the current template.`;
    return because('outdated', answer, [found.answer, ...found.evidence], next);
  },
};

/**
 * Adds a note about the NetworkPolicies that restrict the pod, because blocked connections often make
 * programs fail or hang. The policies are only mentioned, because they may not be the cause.
 */
function withPolicies({ object, policies = [] }: Known<Pod, Related>, found: Finding): Finding {
  const [ingress, egress] = [
    restrictionOf(policies, object, 'Ingress'),
    restrictionOf(policies, object, 'Egress'),
  ];
  if ('outcome' in found)
    return { ...found, summary: [found.summary, ingress, egress].filter(Boolean).join(' ') };
  if (egress === undefined || !['crash', 'probe', 'init'].includes(found.cause)) return found;
  return { ...found, evidence: [...found.evidence, egress] };
}

async function ownerOf(pod: Pod, look: Lookup): Promise<Owner | undefined> {
  const owner = controllerOf(pod);
  const kind = [STATEFUL_SETS, DAEMON_SETS, REPLICA_SETS, REPLICATION_CONTROLLERS].find(
    ({ group, kind }) => owner?.kind === kind && owner.apiVersion === (group === '' ? 'v1' : `${group}/v1`),
  );
  return kind && owner && look.get<Owner>(kind, owner.name);
}

/** Reports whether the pod is outdated, meaning that its owner would now create a different pod. */
function isOutdated({ object: pod, owner }: Known<Pod, Related>): boolean {
  const { name, labels = {} } = pod.metadata;
  const template = owner?.spec?.template?.spec;
  if (owner === undefined || template === undefined || isPodTerminal(pod)) return false;
  const revision = owner.status?.updateRevision;
  if (revision !== undefined) {
    // A StatefulSet pod whose ordinal is below `rollingUpdate.partition` does not count as outdated, because
    // it would be recreated from the old template.
    const index = Number(name.slice(name.lastIndexOf('-') + 1)) - (owner.spec?.ordinals?.start ?? 0);
    return (
      labels['controller-revision-hash'] !== revision &&
      index >= (owner.spec?.updateStrategy?.rollingUpdate?.partition ?? 0)
    );
  }
  const generation = owner.metadata.annotations?.['deprecated.daemonset.template.generation'];
  if (generation !== undefined) return (labels['pod-template-generation'] ?? generation) !== generation;
  // Skip the template comparison if the owner has its own controller, as a Deployment's ReplicaSet does. A
  // Deployment never changes a ReplicaSet's template, so the pod can only differ from that template because
  // of admission.
  if (controllerOf(owner) !== undefined) return false;
  const essence = ({ nodeSelector, containers }: Pod['spec']) =>
    JSON.stringify([
      Object.entries(nodeSelector ?? {}).toSorted(([a], [b]) => a.localeCompare(b)),
      template.containers.map((wanted) => {
        const { image, command, args, envFrom, readinessProbe, resources } =
          containers.find((each) => each.name === wanted.name) ?? {};
        const requests = Object.keys(wanted.resources?.requests ?? {}).map(
          (key) => resources?.requests?.[key],
        );
        return [image, command, args, envFrom, readinessProbe, requests];
      }),
    ]);
  return essence(template) !== essence(pod.spec);
}

function whyPod(facts: Known<Pod, Related>, awaited?: Explanation): Finding {
  const { object: pod } = facts;
  if (isMemberPod(pod)) {
    const represents = `${title(facts)} represents ${memberOf(pod)}, a process of the lab`;
    if (isPodReady(pod)) return healthy(`${represents}, which is running.`, 'its Ready condition');
    const found = because(
      'member',
      `${represents}, which is not running.`,
      [conditionText(getCondition(pod.status?.conditions, 'Ready'))],
      reviveStep(memberOf(pod)),
    );
    const name = memberOf(pod);
    return name === pod.spec.nodeName
      ? { ...found, culprit: { ...NODES, namespace: undefined, name } }
      : found;
  }
  const { phase } = pod.status ?? {};
  const logs = kubectl(facts, 'logs', pod.metadata.name);
  if (phase === 'Succeeded')
    return because('completed', `${title(facts)} has completed.`, ['phase Succeeded'], `Read ${logs}.`);
  if (pod.spec.nodeName === undefined) return whyUnscheduled(facts, awaited);
  const halted = phase === 'Failed' ? undefined : (whyNodeIsSilent(facts) ?? whyFrozen(facts));
  if (halted !== undefined) return halted;
  const all = statusesOf(pod);
  const unready = all.filter(({ ready }) => !ready).map((status) => whyContainer(facts, status));
  // In a pod that is never restarted, it is normal for a container to have exited successfully.
  const failed = all.find(({ state }) => (state?.terminated?.exitCode ?? 0) !== 0);
  if (phase === 'Failed' && failed?.state?.terminated)
    return whyEnded(facts, failed, failed.state.terminated);
  if (phase === 'Failed') {
    const evidence = [
      said(`phase Failed ${pod.status?.reason ?? ''}`.trim(), pod.status?.message),
      eventText(facts.events[0]),
    ];
    return because(
      'failed',
      `${title(facts)} has failed.`,
      evidence,
      `Recreate the pod unless a workload manages it.${lossWarning(pod)}`,
    );
  }
  const worst =
    unready.find(({ cause, weight }) => cause !== 'starting' && cause !== 'completed' && !weight) ??
    unready.find(({ cause }) => cause !== 'completed');
  if (worst !== undefined) return worst;
  if (!isPodReady(pod) && unready.length === 0) return whyNotReadyYet(facts);
  if (unready.length > 0) return whyUnfinished(facts, all);
  const notes = [...repeatedWarnings(facts, all), ...imageNotes(facts), ...emptyPathNotes(facts)];
  for (const status of all) {
    const end = status.lastState?.terminated;
    const agoMs = facts.nowMs - Date.parse(end?.finishedAt ?? '');
    if (end === undefined || !(agoMs < RECENT_MS)) continue;
    const ended = whyEnded(facts, status, end);
    // A single exit is often the result of a restarted node, or of a dependency that was not up yet.
    const isRepeating = (status.restartCount > 1 && !isPlannedExit(end)) || ended.cause !== 'crash';
    if (isRepeating && isFlapping(status, facts.nowMs))
      return {
        ...through(`${title(facts)} is running, but was restarted recently.`, ended),
        container: ended.container,
      };
    const answer = `${ended.answer} That was ${humanDuration(Math.max(0, agoMs))} ago, and the pod is running now.`;
    notes.push({ ...ended, cause: 'restart', answer });
  }
  const resize = getCondition(pod.status?.conditions, 'PodResizePending');
  if (resize?.status === 'True') {
    const next = 'Request less in another resize, or free up resources on its node.';
    return because('resize', `${title(facts)} cannot be resized on its node.`, [conditionText(resize)], next);
  }
  const applying = getCondition(pod.status?.conditions, 'PodResizeInProgress');
  if (applying?.status === 'True' && applying.reason === 'Error') {
    const next = `Resize it to values that avoid this error, or recreate the pod with the new resources.${lossWarning(pod)}`;
    return because('resize', `The resize of ${title(facts)} has failed.`, [conditionText(applying)], next);
  }
  const clear = healthy(
    `${title(facts)} is running and ready.`,
    "its containers, restarts, conditions and events, its node's Ready condition, and which NetworkPolicies select it; no request was sent",
  );
  return { ...clear, notes };
}

/** The kubelet repeats its event twice in this time while a pod is frozen. */
const FROZEN_EVENT_MS = 60_000;

function whyFrozen(facts: Known<Pod>): Explanation | undefined {
  const event = findEvent(facts, ['Frozen', 'Thawed']);
  if (event?.reason !== 'Frozen' || facts.nowMs - timeOf(event) > FROZEN_EVENT_MS) return undefined;
  return because(
    'frozen',
    `${title(facts)} is frozen, because a save, backup or reset is copying its volumes.`,
    [eventText(event)],
    'Wait for that command. If it was killed or suspended, the kubelet thaws the pod within 15 s.',
  );
}

/**
 * Explains a pod in which some containers have completed. It stays NotReady, and a Job does not count it as
 * finished.
 */
function whyUnfinished(facts: Known<Pod>, all: readonly ContainerStatus[]): Explanation {
  const own = facts.object.status?.containerStatuses ?? all;
  const [done, running] = [
    own.filter(({ state }) => state?.terminated),
    own.filter(({ state }) => state?.running),
  ];
  if (running.length === 0) return whyNotReadyYet(facts);
  const names = (statuses: readonly ContainerStatus[]) => some(statuses.map(({ name }) => name));
  const endMs = Math.max(...done.map(({ state }) => Date.parse(state?.terminated?.finishedAt ?? '')));
  const found = because(
    'sidecar',
    `${title(facts)} is neither ready nor complete: ` +
      `container ${names(done)} has completed, but container ${names(running)} is still running.`,
    [`completed ${humanDuration(Math.max(0, facts.nowMs - endMs || 0))} ago`],
    `If ${names(running)} only assists the other, move it to \`initContainers\` with \`restartPolicy: Always\`, ` +
      `so that the kubelet stops it. Otherwise, check why ${names(done)} exits first.`,
  );
  return facts.nowMs - endMs < START_MS / 4 ? { ...found, weight: 'pending' } : found;
}

/** The kubelet writes a repeated event at most every five minutes after the first 25 times. */
const EVENT_AGE_MS = { usual: 2 * 60_000, throttled: 6 * 60_000 };

/** Returns the Warning events that a ready pod keeps getting. Those of its start are over. */
function repeatedWarnings(facts: Known<Pod>, all: readonly ContainerStatus[]): Explanation[] {
  const readyMs =
    Date.parse(getCondition(facts.object.status?.conditions, 'Ready')?.lastTransitionTime ?? '') || 0;
  const current = facts.events.find((event) => {
    const { type, count = event.series?.count ?? 1, firstTimestamp = '' } = event;
    const isRecent = facts.nowMs - timeOf(event) < EVENT_AGE_MS[count < 20 ? 'usual' : 'throttled'];
    // A failing readiness probe changes the Ready condition, but begins after the start.
    const beganLater =
      event.reason === 'Unhealthy' &&
      all.every((each) => !(runMsOf(each, Date.parse(firstTimestamp)) < START_MS));
    const isRepeated = type === 'Warning' && count > 1 && event.reason !== 'Frozen';
    return isRepeated && isRecent && (timeOf(event) > readyMs + 1000 || beganLater);
  });
  if (current === undefined) return [];
  const isProbe = current.reason === 'Unhealthy';
  const found = because(
    isProbe ? 'probe' : 'warning',
    `${title(facts)} is ready, but keeps ${isProbe ? 'failing a probe' : 'getting a Warning event'}.`,
    [eventText(current)],
    isProbe ? "Check the probe's settings and the container's log." : 'Fix the error in the event.',
  );
  return [{ ...found, weight: 'warning' }];
}

function emptyPathNotes(facts: Known<Pod>): Explanation[] {
  const event = findEvent(facts, ['HostPathEmpty']);
  if (event === undefined) return [];
  const next = "To use a folder of your machine, add it to the node's `mounts` in the lab's configuration.";
  const answer = `${title(facts)} started with an empty hostPath folder. ${next}`;
  return [{ ...because('volume', answer, [eventText(event)], next), weight: 'note' }];
}

function whyNotReadyYet(facts: Known<Pod>): Explanation {
  const ready = getCondition(facts.object.status?.conditions, 'Ready');
  const evidence = [ready && said('condition Ready', ready.message), eventText(facts.events[0])];
  if (ready?.reason !== 'ReadinessGatesNotReady')
    return because('starting', `${title(facts)} is waiting for its node's kubelet.`, evidence, wait());
  const next = 'Check the controller that should set that condition.';
  return because('readiness-gate', `${title(facts)} is waiting for a readiness gate.`, evidence, next);
}

/** Explains a problem with the pod's node. Returns undefined while the node is Ready. */
function whyNodeIsSilent(facts: Known<Pod, Related>): Explanation | undefined {
  const { node } = facts;
  const name = facts.object.spec.nodeName;
  if (name === undefined || facts.isNodeUnread === true) return undefined;
  const bound = `${title(facts)} is bound to node ${name}`;
  if (node === undefined)
    return because(
      'node',
      `${bound}, which does not exist.`,
      [],
      'Recreate the pod without that `nodeName`.',
    );
  if (facts.noHeartbeat !== undefined)
    return through(`${bound}, which sends no heartbeats.`, facts.noHeartbeat);
  const notReady = whyNotReady(node, 'the node');
  return (
    notReady && { ...notReady, answer: `${bound}, which is not ready.`, culprit: subjectOf(NODES, node) }
  );
}

function whyTerminating(facts: Known<Pod, Related>, awaited?: Explanation): Finding {
  const { deletionGracePeriodSeconds: seconds = 0, deletionTimestamp } = facts.object.metadata;
  // The kubelet sets the grace period to zero when the containers have exited.
  if (seconds === 0) return deletionRules.explain(facts, awaited);
  const since = `deletionTimestamp: ${deletionTimestamp}`;
  const silent = whyNodeIsSilent(facts);
  if (silent !== undefined) {
    const mayBeLost = silent.cause === 'node' && facts.node !== undefined && isSilent(facts.node);
    return through(
      `${title(facts)} is stuck in Terminating, because only its kubelet can confirm that it has stopped.`,
      mayBeLost ? { ...silent, ...advise`${silent} ${lostNodeStep(facts.node, [])}` } : silent,
      since,
    );
  }
  const answer = `${title(facts)} is being deleted, and its containers have ${seconds} s to exit.`;
  // The pod is terminating normally. If it was evicted, explain why.
  return (
    whyEvicted(facts) ??
    because('ending', answer, [since], wait('A program that exits on SIGTERM stops sooner.'))
  );
}

/** Explains why a pod no longer exists. Returns undefined if nothing is known about the pod. */
export function whyGone(facts: Facts<Pod>): Explanation | undefined {
  const { object: pod, events } = facts;
  const evicted = whyEvicted(facts);
  if (evicted !== undefined || events.length === 0) return evicted;
  // A pod is often deleted because it was failing, so look for failed containers. Ignore containers that
  // stopped only because the pod was deleted.
  const statuses = [...(pod?.status?.initContainerStatuses ?? []), ...(pod?.status?.containerStatuses ?? [])];
  const trouble = statuses
    .filter(
      ({ containerID, ready, state }) =>
        !ready &&
        (state?.terminated === undefined ||
          containerID === undefined ||
          state.terminated.reason === 'OOMKilled'),
    )
    .map((status) => whyContainer(facts, status))
    .find(({ cause }) => cause !== 'starting' && cause !== 'completed');
  const evidence = [trouble && `before that: ${trouble.answer}`, ...events.slice(0, 2).map(eventText)];
  const owner = pod && controllerOf(pod);
  const next =
    owner === undefined
      ? 'Recreate it if you need it. Only the pods of a workload are replaced automatically.'
      : `${kubectl(facts, 'describe', owner.kind, owner.name)} shows whether its owner deleted or replaced it.`;
  // Only claim that the pod was not evicted if its last known state has a `deletionTimestamp`. An earlier
  // state would not show an eviction.
  const answer =
    pod?.metadata.deletionTimestamp === undefined
      ? `${title(facts)} no longer exists. No event reports an eviction, and the cause is unknown.`
      : `${title(facts)} was deleted by a user or a controller, and not evicted.`;
  return because('deleted', answer, evidence, next);
}
