import { controllerOf } from '@kubelab/api/owners';
import type { Meta, PodLike } from '@kubelab/inspect/objects';
import { podState } from './pod-state.ts';

/** A pod's workload as a user thinks of it: the Deployment, not its ReplicaSet. */
export interface Workload {
  /** The kind, namespace and name, such as `Deployment default/web`. */
  readonly key: string;
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
}

export interface WorkloadCount extends Workload {
  readonly podCount: number;
  readonly readyCount: number;
}

const TEMPLATE_HASH = 'pod-template-hash';

/** Returns the pod's workload. A pod without a controller counts as a separate workload. */
export function workloadOf({ metadata }: { readonly metadata: Meta }): Workload {
  const owner = controllerOf({ metadata });
  const namespace = metadata.namespace ?? '';
  const hash = metadata.labels?.[TEMPLATE_HASH];
  const make = (kind: string, name: string) => ({
    key: `${kind} ${namespace}/${name}`,
    kind,
    namespace,
    name,
  });
  if (owner === undefined) return make('Pod', metadata.name);
  // The name of a Deployment's ReplicaSet ends with the hash of its template.
  if (owner.kind === 'ReplicaSet' && hash !== undefined && owner.name.endsWith(`-${hash}`))
    return make('Deployment', owner.name.slice(0, -hash.length - 1));
  return make(owner.kind, owner.name);
}

/** Returns the workloads and their pod counts, largest first. Terminating pods are not counted. */
export function countWorkloads(pods: readonly PodLike[]): WorkloadCount[] {
  const counts = new Map<string, WorkloadCount>();
  for (const pod of pods) {
    const { tone } = podState(pod);
    if (tone === 'leaving') continue;
    const workload = workloadOf(pod);
    const before = counts.get(workload.key) ?? { ...workload, podCount: 0, readyCount: 0 };
    const ready = tone === 'ready' || tone === 'done' ? 1 : 0;
    counts.set(workload.key, {
      ...before,
      podCount: before.podCount + 1,
      readyCount: before.readyCount + ready,
    });
  }
  return [...counts.values()].sort((a, b) => b.podCount - a.podCount || a.key.localeCompare(b.key));
}

/** Reports whether the labels match a Service's selector. An empty selector matches nothing. */
export function selects(
  selector: Readonly<Record<string, string>> | null | undefined,
  labels: Readonly<Record<string, string>> | undefined,
): boolean {
  const wanted = Object.entries(selector ?? {});
  return wanted.length > 0 && wanted.every(([name, value]) => labels?.[name] === value);
}
