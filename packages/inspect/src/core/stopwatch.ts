import type { LeaseSpec } from '@kubelab/api';
import { isNodeReady } from '@kubelab/api/conditions';
import { isEndpointReady } from '@kubelab/api/endpoints';
import { imagePullsOf } from '@kubelab/api/image-pulls';
import { controllerOf } from '@kubelab/api/owners';
import { isPodReady, isPodTerminal, isTerminating } from '@kubelab/api/pods';
import { imageWaitOf } from './image-wait.ts';
import type { EndpointSliceLike, NodeLike, PodLike } from './objects.ts';

/**
 * A stopwatch that measures each stage of the cluster's recovery after a fault. Every update examines the
 * whole state, so a missed change only reduces precision. The functions are pure, and take the time as a
 * parameter.
 */
export interface Stage {
  readonly id: StageId;
  readonly title: string;
  /** Time since the fault; undefined while the stage is not reached. */
  readonly tookMs?: number | undefined;
  /** The progress of an unfinished stage, such as `3 of 4`. */
  readonly detail?: string | undefined;
  /** True if the stage is not needed. */
  readonly isSkipped?: boolean | undefined;
}

export type StageId = (typeof NODE_STAGES)[number][0] | 'leader';

export interface Stopwatch {
  /** The name of the member or node. */
  readonly member: string;
  /** A description of the fault, such as `killed`, `paused` or `cut off`. */
  readonly what: string;
  readonly startMs: number;
  readonly stages: readonly Stage[];
  readonly isOver: boolean;
  /** Set while a replacement pod waits for an image, such as `node-1: downloading nginx (12 of 63 MB)`. */
  readonly imageWait?: string | undefined;
  /** Says why the node became NotReady later than configured, or will. */
  readonly gracePeriod?: string | undefined;
  readonly memory: Memory;
}

/** A stopwatch as the lab publishes it. It has no stages until the cluster has been read. */
export interface Timing extends Omit<Stopwatch, 'startMs' | 'memory'> {
  readonly id: string;
  readonly elapsedMs: number;
  /** What blocks the recovery, or why the stopwatch has stopped early. */
  readonly note?: string | undefined;
}

/**
 * This must be longer than six minutes, which is how long pods stay on a dead node with Kubernetes' default
 * timings.
 */
export const GIVE_UP_MS = 10 * 60_000;

/** The result if all stages were skipped. */
export const NO_FAILOVER = 'It was not the leader, so no failover was needed.';

interface Memory {
  /** Maps the UID of each pod that has to be replaced to the UID of its controller. */
  readonly victims: ReadonlyMap<string, string>;
  /** All pods that existed before the fault; any other pod is a replacement. */
  readonly earlier: ReadonlySet<string>;
  /** The EndpointSlices that contained an affected pod, with the number of ready endpoints that each had. */
  readonly slices: ReadonlyMap<string, number>;
  /** The leader before the fault. Only set if the affected component uses leader election. */
  readonly leader?: string | undefined;
  readonly heartbeat?: { readonly renewTime: string; readonly seenMs: number } | undefined;
}

export interface ClusterState {
  readonly nodes: readonly NodeLike[];
  readonly pods: readonly PodLike[];
  readonly slices: readonly EndpointSliceLike[];
  /** The node's Lease. */
  readonly heartbeat?: { readonly renewTime: string; readonly leaseSeconds: number } | undefined;
  /** The current leader among members of this kind, if they elect one. */
  readonly leader?: string | undefined;
  /** A description of the node's grace period, if that is longer than configured. */
  readonly gracePeriod?: string | undefined;
}

export function heartbeatOf(lease: { readonly spec?: LeaseSpec } | undefined): ClusterState['heartbeat'] {
  const { renewTime, leaseDurationSeconds: leaseSeconds = 4 } = lease?.spec ?? {};
  return typeof renewTime === 'string' ? { renewTime, leaseSeconds } : undefined;
}

export interface Fault {
  readonly member: string;
  readonly what: string;
  readonly isNode: boolean;
}

const NODE_STAGES = [
  ['silent', 'Heartbeat missed'],
  ['not-ready', 'Node NotReady'],
  ['tainted', 'Node tainted'],
  ['evicted', 'Pods evicted'],
  ['scheduled', 'New pods scheduled'],
  ['running', 'New pods running'],
  ['ready', 'New pods ready'],
  ['services', 'Services updated'],
] as const;

export function startStopwatch(fault: Fault, state: ClusterState, nowMs: number): Stopwatch {
  const victims = fault.isNode ? victimsOn(fault.member, state.pods) : new Map<string, string>();
  const slices = state.slices.flatMap((slice) => {
    const ready = (slice.endpoints ?? []).filter(isEndpointReady);
    const leads = ready.some(({ targetRef }) => victims.has(targetRef?.uid ?? ''));
    return leads ? [[slice.metadata.uid ?? slice.metadata.name, ready.length] as const] : [];
  });
  const stages = fault.isNode
    ? NODE_STAGES.map(([id, title]) => ({ id, title }))
    : [{ id: 'leader' as const, title: 'New leader elected' }];
  return {
    member: fault.member,
    what: fault.what,
    startMs: nowMs,
    stages,
    isOver: false,
    memory: {
      victims,
      earlier: new Set(state.pods.map(({ metadata }) => metadata.uid ?? '')),
      slices: new Map(slices),
      leader: state.leader,
      heartbeat: state.heartbeat === undefined ? undefined : { ...state.heartbeat, seenMs: nowMs },
    },
  };
}

/**
 * Returns the pods that a controller will replace on another node. This excludes DaemonSet pods, which belong
 * to their node, and StatefulSet pods, which are only replaced after the node confirms their termination.
 */
function victimsOn(node: string, pods: readonly PodLike[]): Map<string, string> {
  return new Map(
    pods.flatMap((pod) => {
      const owner = controllerOf(pod);
      const comesBack =
        pod.spec?.nodeName === node &&
        !isTerminating(pod) &&
        !isPodTerminal(pod) &&
        owner !== undefined &&
        !['DaemonSet', 'Node', 'StatefulSet'].includes(owner.kind);
      return comesBack ? [[pod.metadata.uid ?? '', owner.uid] as const] : [];
    }),
  );
}

interface Verdict {
  readonly isDone: boolean;
  readonly isSkipped?: boolean;
  readonly detail?: string;
}

/**
 * STOPWATCH-1: updates the stopwatch from the cluster state. Once a stage is reached, its time never changes.
 * Returns the same object if nothing changed.
 */
export function advance(watch: Stopwatch, state: ClusterState, nowMs: number): Stopwatch {
  if (watch.isOver) return watch;
  const memory = withHeartbeat(watch.memory, state, nowMs);
  const judge = stageCheckOf({ ...watch, memory }, state, nowMs);
  const stages = watch.stages.map((stage): Stage => {
    if (stage.tookMs !== undefined || stage.isSkipped === true) return stage;
    const { isDone, isSkipped, detail } = judge(stage.id);
    const { id, title } = stage;
    if (isSkipped === true) return { id, title, isSkipped };
    if (isDone)
      return { id, title, tookMs: nowMs - watch.startMs, ...(detail === undefined ? {} : { detail }) };
    return detail === stage.detail ? stage : { id, title, detail };
  });
  const isSame = memory === watch.memory && stages.every((stage, i) => stage === watch.stages[i]);
  const imageWait = firstImageWait(watch, state);
  const isWaiting = stages.some(({ id, tookMs }) => id === 'not-ready' && tookMs === undefined);
  const gracePeriod = (isWaiting ? state.gracePeriod : undefined) ?? watch.gracePeriod;
  if (isSame && imageWait === watch.imageWait && gracePeriod === watch.gracePeriod) return watch;
  const isOver = stages.every(({ tookMs, isSkipped }) => tookMs !== undefined || isSkipped === true);
  return { ...watch, memory, stages, isOver, imageWait, gracePeriod };
}

function firstImageWait(watch: Stopwatch, { pods, nodes }: ClusterState): string | undefined {
  const pulling = nodes.filter((node) => imagePullsOf(node).length > 0);
  if (pulling.length === 0) return undefined;

  const owners = new Set(watch.memory.victims.values());
  for (const pod of pods.filter((each) => isNew(watch, each) && owners.has(controllerOf(each)?.uid ?? ''))) {
    const node = pulling.find(({ metadata }) => metadata.name === pod.spec?.nodeName);
    const progress = imageWaitOf(pod, node);
    if (progress !== undefined) return `${pod.spec?.nodeName}: ${progress}`;
  }
  return undefined;
}

function isNew({ memory, member }: Stopwatch, pod: PodLike): boolean {
  return !memory.earlier.has(pod.metadata.uid ?? '') && !isTerminating(pod) && pod.spec?.nodeName !== member;
}

function withHeartbeat(memory: Memory, { heartbeat }: ClusterState, nowMs: number): Memory {
  if (heartbeat === undefined || heartbeat.renewTime === memory.heartbeat?.renewTime) return memory;
  return { ...memory, heartbeat: { renewTime: heartbeat.renewTime, seenMs: nowMs } };
}

/**
 * A kubelet renews its Lease four times per lease duration. After two missed renewals, the node is considered
 * unresponsive.
 */
const MISSED_SHARE = 2 / 4;

function stageCheckOf(watch: Stopwatch, state: ClusterState, nowMs: number): (id: StageId) => Verdict {
  const { memory, member } = watch;
  const node = state.nodes.find(({ metadata }) => metadata.name === member);
  const byUid = new Map(state.pods.map((pod) => [pod.metadata.uid ?? '', pod]));
  const evicted = [...memory.victims.keys()].filter((uid) => {
    const pod = byUid.get(uid);
    return pod === undefined || isTerminating(pod);
  });
  const isRunning = (pod: PodLike) => pod.status?.phase === 'Running';
  const isNotReady = node === undefined || !isNodeReady(node);
  return (id) => {
    switch (id) {
      case 'silent': {
        const { heartbeat } = memory;
        const limitMs = (state.heartbeat?.leaseSeconds ?? 4) * 1000 * MISSED_SHARE;
        return { isDone: isNotReady || (heartbeat !== undefined && nowMs - heartbeat.seenMs > limitMs) };
      }
      case 'not-ready':
        return { isDone: isNotReady };
      case 'tainted':
        return { isDone: node === undefined || node.spec?.taints?.some(isOutage) === true };
      case 'evicted':
        return counted(evicted.length, memory.victims.size);
      case 'scheduled':
        return counted(replacements(watch, state, isScheduled), memory.victims.size);
      case 'running':
        return counted(replacements(watch, state, isRunning), memory.victims.size);
      case 'ready':
        return counted(replacements(watch, state, isPodReady), memory.victims.size);
      case 'services':
        return counted(updatedSlices(memory, state), memory.slices.size);
      case 'leader':
        return leaderVerdict(memory.leader, member, state.leader);
    }
  };
}

function isScheduled({ spec }: PodLike): boolean {
  return spec?.nodeName !== undefined && spec.nodeName !== '';
}

function isOutage({ key, effect }: { readonly key: string; readonly effect: string }): boolean {
  return effect === 'NoExecute' && /^node\.kubernetes\.io\/(unreachable|not-ready)$/.test(key);
}

function counted(have: number, want: number): Verdict {
  if (want === 0) return { isDone: true, isSkipped: true };
  return { isDone: have >= want, detail: `${Math.min(have, want)} of ${want}` };
}

/**
 * Counts the replacement pods for which `reached` is true. For each controller, it counts at most as many
 * pods as that controller has lost.
 */
function replacements(watch: Stopwatch, { pods }: ClusterState, reached: (pod: PodLike) => boolean): number {
  const wanted = new Map<string, number>();
  for (const owner of watch.memory.victims.values()) wanted.set(owner, (wanted.get(owner) ?? 0) + 1);
  let count = 0;
  for (const pod of pods) {
    const owner = controllerOf(pod)?.uid ?? '';
    const open = wanted.get(owner) ?? 0;
    if (open === 0 || !isNew(watch, pod) || !reached(pod)) continue;
    wanted.set(owner, open - 1);
    count++;
  }
  return count;
}

/**
 * Counts the EndpointSlices that no longer contain an affected pod and have as many ready endpoints as
 * before.
 */
function updatedSlices(memory: Memory, { slices }: ClusterState): number {
  const byUid = new Map(slices.map((slice) => [slice.metadata.uid ?? slice.metadata.name, slice]));
  return [...memory.slices].filter(([uid, before]) => {
    const slice = byUid.get(uid);
    if (slice === undefined) return true;
    const ready = (slice.endpoints ?? []).filter(isEndpointReady);
    return ready.length >= before && !ready.some(({ targetRef }) => memory.victims.has(targetRef?.uid ?? ''));
  }).length;
}

function leaderVerdict(before: string | undefined, member: string, now: string | undefined): Verdict {
  // The failed member was not the leader, so no election is needed.
  if (before !== member) return { isDone: true, isSkipped: true };
  return now !== undefined && now !== '' && now !== member
    ? { isDone: true, detail: now }
    : { isDone: false };
}

/** Formats a duration, for example as `3.4 s` or `480 ms`. */
export function formatTook(ms: number): string {
  return ms < 1000 ? `${Math.round(ms)} ms` : `${(ms / 1000).toFixed(1)} s`;
}
