/** Chooses the objects that a scan examines. */
import type { ClusterRoleBinding, Node, Pod } from '@kubelab/api';
import { isNodeReady } from '@kubelab/api/conditions';
import type { DiscoveredResource } from '@kubelab/api/discovery';
import { controllerOf } from '@kubelab/api/owners';
import { isPodReady, isTerminating } from '@kubelab/api/pods';
import { hasRules } from '../why/all-rules.ts';
import { isBuiltIn } from '../why/dependents.ts';
import { type AnyObject, nameOf, newestFirst, type Subject } from '../why/facts.ts';
import { isKind, NODES, PODS, SERVICES } from '../why/kinds.ts';
import { conditionsIn } from '../why/other.ts';
import { claimsOf, isFlapping, statusesOf } from '../why/pods.ts';
import { whyThrottled } from '../why/program.ts';
import { type Lookup, subjectOf } from '../why/rules.ts';

export interface Entry {
  readonly subject: Subject;
  readonly object: AnyObject;
}

/** Whatever is wrong with these kinds is reported for the bindings that use them. */
const REPEATING = /^(Role|ClusterRole|ServiceAccount)$/;

export function isScanned(kind: DiscoveredResource, namespace: string | undefined): boolean {
  const isInScope = kind.namespaced || namespace === undefined;
  const isKnown = hasRules(kind)
    ? !REPEATING.test(kind.kind)
    : !isBuiltIn(kind) && kind.verbs.includes('watch');
  return isInScope && isKnown && kind.verbs.includes('list');
}

/** Returns false for an object that is examined through its owner, and for a custom resource that reports no failure. */
function needsExamining({ subject, object }: Entry): boolean {
  if (isTerminating(object)) return true;
  const owner = controllerOf(object)?.kind ?? '';
  if (['Deployment', 'CronJob', 'Job'].includes(owner) && /^(ReplicaSet|Job|Pod)$/.test(subject.kind))
    return false;
  return (
    hasRules(subject) ||
    conditionsIn(object).some(({ type, status }) => /^(Ready|Available)$/.test(type) && status === 'False')
  );
}

/** Groups the replicas of a workload that are in the same state. Only the first of each group is examined. */
export async function groupsOf(
  entries: readonly Entry[],
  nodes: readonly Node[],
  look: Lookup,
): Promise<Subject[][]> {
  const ready = new Set(nodes.filter(isNodeReady).map(nameOf));
  const stateOf = async (pod: Pod) => {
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
      [pod.status?.phase, pod.status?.reason, isTerminating(pod), isPodReady(pod) || claimsOf(pod)],
      ready.has(nodeName) || nodeName,
      await Promise.all(containers),
    ]);
  };
  const groups = new Map<unknown, Subject[]>();
  for (const { subject, object } of entries
    .filter(needsExamining)
    .toSorted((a, b) => newestFirst(b.object, a.object))) {
    const key = isKind(subject, PODS) ? await stateOf(object as Pod) : object;
    if (groups.get(key)?.push(subject) === undefined) groups.set(key, [subject]);
  }
  return [...groups.values()];
}

/** Returns what a namespace's pods depend on: their nodes, nodes that are down, and DNS if no pod of it is ready. */
export async function foundationOf(
  pods: readonly Pod[],
  nodes: readonly Node[],
  look: Lookup,
): Promise<Subject[]> {
  if (pods.length === 0) return [];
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
