/** Chooses the objects that a scan examines. */
import type { ClusterRoleBinding, Event, Node, Pod } from '@kubelab/api';
import { isNodeReady } from '@kubelab/api/conditions';
import type { DiscoveredResource } from '@kubelab/api/discovery';
import { controllerOf } from '@kubelab/api/owners';
import { isPodReady, isTerminating } from '@kubelab/api/pods';
import { claimNamesOf } from '@kubelab/api/volume-match';
import { hasRules } from '../why/all-rules.ts';
import { isBuiltIn } from '../why/dependents.ts';
import { EVICTION_REASONS } from '../why/eviction.ts';
import { type AnyObject, nameOf, newestFirst, type Subject, timeOf } from '../why/facts.ts';
import { EVENTS, isKind, NODES, PODS, SERVICES } from '../why/kinds.ts';
import { hasBadStatus } from '../why/other.ts';
import { isFlapping, RECENT_MS, statusesOf } from '../why/pods.ts';
import { whyThrottled } from '../why/program.ts';
import { type Lookup, subjectOf } from '../why/rules.ts';

export interface Entry {
  readonly subject: Subject;
  readonly object: AnyObject;
}

export function isScanned(kind: DiscoveredResource, namespace: string | undefined): boolean {
  const isStored = hasRules(kind) || (kind.verbs.includes('watch') && kind.kind !== EVENTS.kind);
  return (kind.namespaced || namespace === undefined) && isStored && kind.verbs.includes('list');
}

/** Whatever else is wrong with a ServiceAccount is reported for its bindings. */
function isExaminedAlways(kind: Pick<Subject, 'group' | 'kind'>): boolean {
  return hasRules(kind) && kind.kind !== 'ServiceAccount';
}

/** False for a kind, such as Secret, whose metadata and events show all that a scan can find. */
export function needsContent(kind: DiscoveredResource): boolean {
  return isExaminedAlways(kind) || !isBuiltIn(kind) || kind.subresources.includes('status');
}

/**
 * Returns false for an object that is examined through its owner, has succeeded, or has no rules and shows no
 * sign of a failure.
 */
function needsExamining({ subject, object }: Entry, isWarned: boolean): boolean {
  if (isTerminating(object)) return true;
  if (subject.kind === 'ReplicaSet' && controllerOf(object)?.kind === 'Deployment') return false;
  if (isKind(subject, PODS)) return (object as Pod).status?.phase !== 'Succeeded';
  return isExaminedAlways(subject) || (!hasRules(subject) && (isWarned || hasBadStatus(object)));
}

/**
 * Up to this number of pods, each ready one is examined, because replicas can differ in their logs and
 * sockets.
 */
const FEW_PODS = 50;

/** Groups the replicas of a workload that are in the same state. Only the first of each group is examined. */
export async function groupsOf(
  entries: readonly Entry[],
  nodes: readonly Node[],
  look: Lookup,
): Promise<Subject[][]> {
  const ready = new Set(nodes.filter(isNodeReady).map(nameOf));
  const events = (await look.optional(look.list<Event>(EVENTS))) ?? [];
  const warned = new Set(
    events.flatMap(({ type, involvedObject: { kind, name }, metadata }) =>
      type === 'Warning' ? [`${metadata.namespace}/${kind}/${name}`, `undefined/${kind}/${name}`] : [],
    ),
  );
  const isWarned = ({ namespace, kind, name }: Subject) => warned.has(`${namespace}/${kind}/${name}`);
  const isSmall = entries.filter(({ subject }) => isKind(subject, PODS)).length <= FEW_PODS;
  const stateOf = async (pod: Pod, subject: Subject) => {
    if (isSmall && isPodReady(pod)) return pod;
    const { nodeName = '' } = pod.spec;
    const containers = statusesOf(pod).map(async (status) => [
      status.ready,
      (status.state?.waiting ?? status.state?.terminated)?.reason,
      status.lastState?.terminated?.reason,
      isFlapping(status, look.nowMs),
      (await whyThrottled(pod, status, look.in(pod.metadata.namespace)))?.cause,
    ]);
    return JSON.stringify([
      (controllerOf(pod)?.kind === 'Node' ? undefined : controllerOf(pod)?.uid) ?? pod.metadata.uid,
      [pod.status?.phase, pod.status?.reason, isTerminating(pod), isPodReady(pod) || claimNamesOf(pod)],
      ready.has(nodeName) || nodeName,
      isPodReady(pod) && isWarned(subject),
      await Promise.all(containers),
    ]);
  };
  const groups = new Map<unknown, Subject[]>();
  for (const { subject, object } of entries
    .filter((entry) => needsExamining(entry, isWarned(entry.subject)))
    .toSorted((a, b) => newestFirst(b.object, a.object))) {
    const key = isKind(subject, PODS) ? await stateOf(object as Pod, subject) : object;
    if (groups.get(key)?.push(subject) === undefined) groups.set(key, [subject]);
  }
  return [...groups.values()];
}

/** The end of a name that the API server has generated, as it does for the pods of most workloads. */
const GENERATED_SUFFIX = /-[bcdfghjklmnpqrstvwxz2456789]{5}$/;

/** Returns the pods that the cluster has recently removed, and that may have had no controller. */
export async function removedPods(pods: readonly Pod[], look: Lookup): Promise<Subject[]> {
  const seen = new Set(pods.map(({ metadata }) => `${metadata.namespace}/${metadata.name}`));
  const events = (await look.optional(look.list<Event>(EVENTS))) ?? [];
  return events.flatMap((event) => {
    const [{ namespace }, { kind, name = '' }] = [event.metadata, event.involvedObject];
    const isRemoval = EVICTION_REASONS.includes(event.reason ?? '') && look.nowMs - timeOf(event) < RECENT_MS;
    if (kind !== 'Pod' || !isRemoval || GENERATED_SUFFIX.test(name) || seen.has(`${namespace}/${name}`))
      return [];

    seen.add(`${namespace}/${name}`);
    return { ...PODS, namespace, name };
  });
}

/**
 * Returns what a namespace's pods depend on: their nodes, nodes that are down, and DNS if no pod of it is
 * ready.
 */
export async function foundationOf(
  pods: readonly Pod[],
  nodes: readonly Node[],
  look: Lookup,
): Promise<Subject[]> {
  // Without a Ready node, no pod that the user creates next could run.
  if (pods.length === 0) return nodes.some(isNodeReady) ? [] : nodes.map((node) => subjectOf(NODES, node));
  const used = new Set(pods.map(({ spec }) => spec.nodeName));
  const dns =
    (await look.optional(look.in('kube-system').list<Pod>(PODS, { labelSelector: 'k8s-app=kube-dns' }))) ??
    [];
  return [
    ...nodes
      .filter((node) => used.has(nameOf(node)) || !isNodeReady(node))
      .map((node) => subjectOf(NODES, node)),
    ...(dns.some(isPodReady) ? [] : [{ ...SERVICES, namespace: 'kube-system', name: 'kube-dns' }]),
  ];
}

/** Returns the ClusterRoleBindings for the service accounts of a namespace. */
export async function bindingsFor(namespace: string, look: Lookup): Promise<Subject[]> {
  const kind = (await look.resources()).find((each) => each.kind === 'ClusterRoleBinding' && hasRules(each));
  if (kind === undefined) return [];
  const all = (await look.optional(look.cluster.list<ClusterRoleBinding>(kind))) ?? [];
  return all
    .filter(({ subjects }) => subjects?.some((each) => each.namespace === namespace))
    .map((each) => subjectOf(kind, each));
}
