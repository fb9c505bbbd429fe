/** Drains a node as `kubectl drain --ignore-daemonsets` does, for `kubelab remove` and the dashboard. */
import type { Node, Pod, Status } from '@kubelab/api';
import { getCondition } from '@kubelab/api/conditions';
import { controllerOf } from '@kubelab/api/owners';
import { isMirrorPod, isPodTerminal, isTerminating } from '@kubelab/api/pods';
import { errorMessage } from '@kubelab/component-base/errors';

/** The requests that a drain makes. If the API server rejects one, the error has its `status`. */
export interface DrainApi {
  /** Returns undefined if the Node does not exist. */
  node(): Promise<Node | undefined>;
  /** Returns the pods that are bound to the node. */
  pods(): Promise<readonly Pod[]>;
  evict(pod: Pod): Promise<unknown>;
}

/** A pod whose eviction loses something, so that kubectl evicts it only if it is given `flags`. */
export interface Loss {
  readonly pod: Pod;
  readonly flags: readonly string[];
  /** Such as `default/sleeper has no controller to recreate it`. */
  readonly text: string;
}

export type DrainState =
  | { readonly type: 'drained' | 'uncordoned' | 'unreachable' }
  | { readonly type: 'unsafe'; readonly losses: readonly Loss[] }
  | { readonly type: 'waiting'; readonly pods: readonly Pod[]; readonly reasons: readonly string[] };

const RISKS = [
  {
    flag: '--force',
    text: 'has no controller to recreate it',
    applies: (pod: Pod) => controllerOf(pod) === undefined,
  },
  {
    flag: '--delete-emptydir-data',
    text: 'has data in an emptyDir volume',
    applies: (pod: Pod) => pod.spec.volumes?.some(({ emptyDir }) => emptyDir !== undefined) === true,
  },
];

/** Static pods and those of DaemonSets belong to their node, so they stay. */
export function isMovable(pod: Pod): boolean {
  return !isMirrorPod(pod) && controllerOf(pod)?.kind !== 'DaemonSet';
}

/** Such a node cannot be drained, because only its kubelet can confirm that a pod has terminated. */
export function isUnreachable(node: Node | undefined): boolean {
  return getCondition(node?.status?.conditions, 'Ready')?.status === 'Unknown';
}

export function lossesOf(pods: readonly Pod[]): Loss[] {
  return pods.flatMap((pod) => {
    const risks = RISKS.filter(({ applies }) => applies(pod));
    if (risks.length === 0 || !isMovable(pod) || isPodTerminal(pod) || isTerminating(pod)) return [];

    const text = `${pod.metadata.namespace}/${pod.metadata.name} ${risks.map((risk) => risk.text).join(', and ')}`;
    return [{ pod, text, flags: risks.map(({ flag }) => flag) }];
  });
}

/** The eviction applies to this pod only, and not to a later one with the same name. */
export function evictionOf({ metadata: { name, namespace = '', uid } }: Pod) {
  const deleteOptions = { preconditions: { uid } };
  return { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name, namespace }, deleteOptions } as const;
}

/**
 * Tries once to evict the pods of a cordoned node. The caller repeats this while the state is `waiting`.
 *
 * DRAIN-1: nothing is evicted from a node that has been uncordoned, or while it has a pod whose loss the user
 * has not accepted.
 */
export async function drainOnce(api: DrainApi, isAccepted: (pod: Pod) => boolean): Promise<DrainState> {
  const pods = (await api.pods()).filter(isMovable);
  const node = await api.node();
  if (node !== undefined && node.spec.unschedulable !== true) return { type: 'uncordoned' };
  if (pods.length === 0) return { type: 'drained' };
  if (isUnreachable(node)) return { type: 'unreachable' };

  const losses = lossesOf(pods).filter(({ pod }) => !isAccepted(pod));
  if (losses.length > 0) return { type: 'unsafe', losses };

  const reasons = await Promise.all(pods.filter((pod) => !isTerminating(pod)).map((pod) => evict(api, pod)));
  return { type: 'waiting', pods, reasons: [...new Set(reasons.filter((reason) => reason !== undefined))] };
}

/** Returns the reason if a PodDisruptionBudget blocks the eviction for now. */
async function evict(api: DrainApi, pod: Pod): Promise<string | undefined> {
  try {
    await api.evict(pod);
    return undefined;
  } catch (error) {
    const { code, details } = (error as { status?: Status }).status ?? {};
    // The pod has been deleted or replaced.
    if (code === 404 || code === 409) return undefined;
    if (code === 429) return details?.causes?.[0]?.message ?? errorMessage(error);
    throw error;
  }
}
