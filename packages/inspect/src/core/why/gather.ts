/** Reads the facts about an object through a function of the caller: only those that its explanation can need. */
import type {
  EndpointSlice,
  Event,
  Namespace,
  Node,
  PersistentVolumeClaim,
  Pod,
  Service,
} from '@kubelab/api';
import { controllerOf, isLeaving, isReady } from '../objects.ts';
import { troublesOf } from './deletion.ts';
import type { AnyObject, Facts, Subject } from './facts.ts';
import {
  CLAIMS,
  EVENTS,
  findKind,
  type Kind,
  pathOf,
  PODS,
  type Read,
  REPLICA_SETS,
  SLICES,
} from './kinds.ts';
import { progressOf, type Workload, WORKLOADS } from './rollout.ts';
import { isServed, selectorText } from './service.ts';

export async function gather(read: Read, subject: Subject, nowMs: number): Promise<Facts> {
  const { group, kind, namespace, name } = subject;
  const list = async <T>(what: Kind, query: Record<string, string>, where = namespace) =>
    (await read<{ items: T[] | null }>(`${pathOf(what, where)}?${new URLSearchParams(query).toString()}`))
      ?.items ?? [];
  const about = (what: Kind, other: string | undefined, where = namespace) =>
    other === undefined ? undefined : gather(read, { ...what, namespace: where, name: other }, nowMs);

  const object = await read<AnyObject>(`${pathOf(subject, namespace)}/${encodeURIComponent(name)}`);
  const facts: Facts = { subject, nowMs, object, isGone: object === undefined, events: [] };
  if (group === '' && kind === 'Pod') return { ...facts, ...(await ofPod(object as Pod | undefined)) };
  if (object === undefined) return facts;
  if (group === 'apps' && WORKLOADS.has(kind)) return { ...facts, ...(await ofWorkload(object as Workload)) };
  if (group !== '') return facts;
  if (kind === 'Service' && !isLeaving(object)) return { ...facts, ...(await ofService(object as Service)) };
  if (kind === 'Namespace') return { ...facts, awaited: await leftIn(object as Namespace) };
  if (kind !== 'PersistentVolumeClaim') return facts;
  const pods = isLeaving(object) ? await list<Pod>(PODS, {}) : [];
  return { ...facts, events: await events(), pods: pods.filter((pod) => claimsOf(pod).includes(name)) };

  /** Of several objects that have had this name, only the last one's. */
  async function events(): Promise<Event[]> {
    const fieldSelector = `involvedObject.kind=${kind},involvedObject.name=${name}`;
    const found = (await list<Event>(EVENTS, { fieldSelector })).toSorted(newestFirst);
    const uid = object?.metadata.uid ?? found[0]?.involvedObject.uid;
    return found.filter(({ involvedObject }) => (involvedObject.uid ?? uid) === uid);
  }

  async function ofPod(pod: Pod | undefined): Promise<Partial<Facts>> {
    const told = await events();
    if (pod === undefined) return { events: told, object: await lastState(told) };
    const { nodeName } = pod.spec;
    if (nodeName !== undefined) return { events: told, node: await read<Node>(`/api/v1/nodes/${nodeName}`) };
    const claims = await Promise.all(claimsOf(pod).map(async (claim) => about(CLAIMS, claim)));
    const isUnbound = (claim?: Facts) =>
      (claim?.object as PersistentVolumeClaim | undefined)?.status?.phase !== 'Bound';
    const isWaiting = (claim?: Facts) => claim?.events[0]?.reason?.startsWith('WaitFor') === true;
    return { events: told, awaited: claims.find((claim) => isUnbound(claim) && !isWaiting(claim)) };
  }

  /** An event names the version of the pod that it is about, and the API can list that version until the store is compacted. */
  async function lastState(told: readonly Event[]): Promise<Pod | undefined> {
    const version = Math.max(
      0,
      ...told.map(({ involvedObject }) => Number(involvedObject.resourceVersion) || 0),
    );
    if (version === 0) return undefined;
    const at = { resourceVersion: String(version), resourceVersionMatch: 'Exact' };
    return (await list<Pod>(PODS, { fieldSelector: `metadata.name=${name}`, ...at }))[0];
  }

  async function ofWorkload(workload: Workload): Promise<Partial<Facts>> {
    if (!isLeaving(workload) && progressOf(kind, workload).isComplete) return {};
    const query = { labelSelector: selectorText(workload.spec.selector?.matchLabels) };
    const ownedBy = (owners: readonly AnyObject[]) => (owned: AnyObject) =>
      owners.some(({ metadata }) => metadata.uid === controllerOf(owned)?.uid);
    const owners =
      kind === 'Deployment'
        ? (await list<AnyObject>(REPLICA_SETS, query)).filter(ownedBy([workload]))
        : [workload];
    const pods = (await list<Pod>(PODS, query)).filter(ownedBy(owners));
    return { events: await events(), awaited: await about(PODS, inTrouble(pods)) };
  }

  async function ofService(service: Service): Promise<Partial<Facts>> {
    const slices = await list<EndpointSlice>(SLICES, { labelSelector: `kubernetes.io/service-name=${name}` });
    const labelSelector = selectorText(service.spec?.selector);
    if (labelSelector === '' || isServed(service, slices)) return { slices };
    const pods = await list<Pod>(PODS, { labelSelector });
    return { slices, pods, awaited: await about(PODS, inTrouble(pods)) };
  }

  /** One of the objects that the namespace's controller still waits for. A pod comes first, because claims and owners wait for pods. */
  async function leftIn(ending: Namespace): Promise<Facts | undefined> {
    const message =
      troublesOf(ending).find(({ type }) => type === 'NamespaceContentRemaining')?.message ?? '';
    const words = [...message.matchAll(/(\S+?)\.? has \d+ resource instances/g)].map(([, word = '']) => word);
    const word = words.includes('pods') ? 'pods' : words[0];
    const found = word === undefined ? undefined : await findKind(read, word);
    if (found === undefined) return undefined;
    const [first] = await list<AnyObject>(found, { limit: '1' }, name);
    return about(found, first?.metadata.name, name);
  }
}

/** Times have whole seconds, so the order of writing decides among events of the same second. */
function newestFirst(a: Event, b: Event): number {
  const time = (event: Event) =>
    Date.parse(event.series?.lastObservedTime ?? event.lastTimestamp ?? event.eventTime ?? '');
  return time(b) - time(a) || Number(b.metadata.resourceVersion) - Number(a.metadata.resourceVersion);
}

function claimsOf({ metadata, spec }: Pod): string[] {
  return (spec.volumes ?? []).flatMap(({ name, ephemeral, persistentVolumeClaim }) =>
    ephemeral === undefined ? (persistentVolumeClaim?.claimName ?? []) : `${metadata.name}-${name}`,
  );
}

/** The name of the pod that tells most: the newest that is not ready, and one that goes or has ended only if there is no other. */
function inTrouble(pods: readonly Pod[]): string | undefined {
  const isOver = (pod: Pod) => isLeaving(pod) || ['Failed', 'Succeeded'].includes(pod.status?.phase ?? '');
  const madeMs = ({ metadata }: Pod) => Date.parse(metadata.creationTimestamp ?? '');
  return pods
    .filter((pod) => !isReady(pod) || isLeaving(pod))
    .toSorted((a, b) => Number(isOver(a)) - Number(isOver(b)) || madeMs(b) - madeMs(a))[0]?.metadata.name;
}
