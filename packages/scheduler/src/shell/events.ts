/**
 * The equivalent of upstream's event handlers: forwards watch events to the cache and the queue, and wakes
 * waiting pods.
 */
import {
  type DeepReadonly,
  isPodTerminal,
  isTerminating,
  Namespace,
  Node,
  objectKey,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  semanticEqual,
  StorageClass,
} from '@kubelab/api';
import type { Informer, InformerFactory } from '@kubelab/client';
import type { Placed, SchedulerCache } from '../core/cache.ts';
import type { ClusterEvent, PodChange } from '../core/framework.ts';
import type { AnyNode } from '../core/node-info.ts';
import type { Nominator } from '../core/nominations.ts';
import { type AnyPod, type PodInfo, podInfoOf } from '../core/pod-info.ts';
import type { SchedulingQueue } from '../core/queue.ts';
import { isResizeDeferred, waitsForRoom } from '../core/resize.ts';

/** What is known about an event, to find the pending pods that it may help. */
export interface EventDetails {
  /** The only node that has changed. */
  readonly nodeName?: string;
  readonly change?: PodChange;
  readonly claim?: DeepReadonly<PersistentVolumeClaim>;
}

export interface EventSinks {
  readonly cache: SchedulerCache;
  readonly queue: SchedulingQueue;
  readonly nominator: Nominator;
  isOurs(schedulerName: string | undefined): boolean;
  preemptsForResize(pod: AnyPod): boolean;
  nowMs(): number;
  /** Requeues the waiting pods that the event may help. */
  readonly happened: (event: ClusterEvent, details?: EventDetails) => void;
  /** Called when there may be something to schedule. */
  wake(): void;
  /** Called with each version of a pod that is queued. */
  onWaiting?(pod: AnyPod): void;
}

/** Finished pods use no resources and need no node, so the watch leaves them out. */
const LIVE_PODS = { fieldSelector: 'status.phase!=Succeeded,status.phase!=Failed' };

/** Registers the scheduler's event handlers, and returns the pod informer. */
export function watchCluster(informers: InformerFactory, sinks: EventSinks): Informer<Pod> {
  const { cache, queue, nominator, happened } = sinks;
  const pods = informers.filtered(Pod, LIVE_PODS);
  pods.addHandler({
    onAdd: (pod) => setPod(undefined, pod),
    onUpdate: setPod,
    onDelete: removePod,
  });
  informers.of(Node).addHandler({
    onAdd(node) {
      cache.setNode(node);
      happenedOn(node.metadata.name, ['NodeAdd']);
    },
    onUpdate(old, node) {
      cache.setNode(node);
      happenedOn(node.metadata.name, nodeEvents(old, node));
    },
    onDelete(node) {
      cache.removeNode(node.metadata.name);
      happenedOn(node.metadata.name, ['NodeDelete']);
    },
  });
  const volumeChanged = anyChange(() => happened('Volume'));
  const claimChanged = (claim: DeepReadonly<PersistentVolumeClaim>) => happened('Volume', { claim });
  informers
    .of(PersistentVolumeClaim)
    .addHandler({ onAdd: claimChanged, onUpdate: claimChanged, onDelete: claimChanged });
  informers.of(PersistentVolume).addHandler(volumeChanged);
  informers.of(StorageClass).addHandler(volumeChanged);
  informers.of(Namespace).addHandler({
    onAdd: () => happened('Namespace'),
    onUpdate: (old, { metadata }) =>
      !semanticEqual(old.metadata.labels, metadata.labels) && happened('Namespace'),
  });
  return pods;

  function happenedOn(nodeName: string, events: readonly ClusterEvent[], details?: EventDetails): void {
    for (const event of events) happened(event, { ...details, nodeName });
    if (events.length > 0) wakeNominated(nodeName);
    sinks.wake();
  }

  /**
   * A change to a node may also make it useless to the pods that are nominated to it, which then have to look
   * for another node.
   */
  function wakeNominated(nodeName: string): void {
    for (const { key } of nominator.all().get(nodeName) ?? []) queue.wake(key, sinks.nowMs());
  }

  function setPod(old: AnyPod | undefined, pod: AnyPod): void {
    if (isPodTerminal(pod)) removePod(pod);
    else if (isAssigned(pod)) setAssigned(old, pod);
    else if (sinks.isOurs(pod.spec.schedulerName)) setWaiting(old, pod);
    if (old !== undefined && !isAssigned(old))
      leftNomination(old, pod.spec.nodeName || pod.status?.nominatedNodeName);
  }

  /**
   * A nomination reserves capacity like an assigned pod, so clearing it may help other pods. `nodeName` is
   * the pod's new node.
   */
  function leftNomination({ status }: AnyPod, nodeName?: string): void {
    const nominated = status?.nominatedNodeName;
    if (nominated && nominated !== nodeName) happenedOn(nominated, ['AssignedPodDelete']);
  }

  function setAssigned(old: AnyPod | undefined, pod: AnyPod): void {
    const key = objectKey(pod);
    nominator.drop(key);
    const before = cache.placed(key);
    const after = cache.setPod(pod);
    if (waitsForRoom(pod) && !isTerminating(pod) && sinks.preemptsForResize(pod)) enqueue(old, pod);
    else queue.delete(key);

    const nodeName = pod.spec.nodeName ?? '';
    if (old === undefined || !isAssigned(old)) happened('AssignedPodAdd', { nodeName, change: { after } });
    if (before === undefined) return;
    // Someone else may have bound an assumed pod to a different node.
    if (before.nodeName !== nodeName) left(before);
    else if (!isSameToOthers(before.info, after))
      happened('AssignedPodUpdate', { nodeName, change: { before: before.info, after } });
  }

  function left({ nodeName, info }: Placed): void {
    happenedOn(nodeName, ['AssignedPodDelete'], { change: { before: info } });
  }

  function setWaiting(old: AnyPod | undefined, pod: AnyPod): void {
    const key = objectKey(pod);
    // Skip an assumed pod, because its binding is in progress.
    if (cache.isAssumed(key)) return;
    if (isTerminating(pod)) {
      queue.delete(key);
      return;
    }
    const nominated = pod.status?.nominatedNodeName ?? '';
    if (nominated !== '') nominator.nominate(podInfoOf(pod), nominated);
    else if (old?.status?.nominatedNodeName) nominator.drop(key);
    enqueue(old, pod);
  }

  function enqueue(old: AnyPod | undefined, pod: AnyPod): void {
    sinks.onWaiting?.(pod);
    if (old === undefined) queue.add(pod);
    else queue.update(pod, !isSameForScheduling(old, pod), sinks.nowMs());
    sinks.wake();
  }

  function removePod(pod: AnyPod): void {
    const key = objectKey(pod);
    queue.delete(key);
    nominator.drop(key);
    const placed = cache.placed(key);
    cache.removePod(key);
    if (placed !== undefined) left(placed);
    else leftNomination(pod);
  }
}

function isAssigned(pod: AnyPod): boolean {
  return (pod.spec.nodeName ?? '') !== '';
}

/** Whether the fields that affect the scheduling of other pods are unchanged. */
function isSameToOthers(before: PodInfo, after: PodInfo): boolean {
  return (
    isTerminating(before.pod) === isTerminating(after.pod) &&
    isResizeDeferred(before.pod) === isResizeDeferred(after.pod) &&
    semanticEqual(before.pod.metadata.labels, after.pod.metadata.labels) &&
    semanticEqual(before.requests, after.requests)
  );
}

/**
 * Whether the fields that affect the scheduling of this pod are unchanged. The scheduler writes most of the
 * status itself, so status changes must not wake the pod.
 */
function isSameForScheduling(old: AnyPod, pod: AnyPod): boolean {
  return (
    semanticEqual(old.spec, pod.spec) &&
    semanticEqual(old.metadata.labels, pod.metadata.labels) &&
    semanticEqual(old.status?.resourceClaimStatuses, pod.status?.resourceClaimStatuses)
  );
}

export function nodeEvents(old: AnyNode, node: AnyNode): ClusterEvent[] {
  const events: ClusterEvent[] = [];
  if (!semanticEqual(old.metadata.labels, node.metadata.labels)) events.push('NodeLabel');
  const wasCordoned = old.spec?.unschedulable === true;
  const isCordoned = node.spec?.unschedulable === true;
  if (wasCordoned !== isCordoned || !semanticEqual(old.spec?.taints, node.spec?.taints))
    events.push('NodeTaint');
  if (!semanticEqual(old.status?.allocatable, node.status?.allocatable)) events.push('NodeAllocatable');
  if (!semanticEqual(old.status?.declaredFeatures, node.status?.declaredFeatures))
    events.push('NodeDeclaredFeature');
  if (!semanticEqual(old.spec?.podPreemptionPolicy, node.spec?.podPreemptionPolicy))
    events.push('NodePreemptionPolicy');
  return events;
}

export function anyChange(changed: () => void) {
  return { onAdd: changed, onUpdate: changed, onDelete: changed };
}
