import { type EndpointSlice, getCondition, type KubeObject, type Pod, type ReplicaSet } from '@kubelab/api';

/** A short summary of an object's state after a write, to tell the steps of a trace apart. It contains no user-supplied text. */
export function stateSummary(
  group: string,
  resource: string,
  subresource: string,
  object: KubeObject,
): string | undefined {
  if (group === '' && resource === 'pods') {
    if (subresource !== 'status') return undefined;
    const { phase, conditions } = (object as Pod).status ?? {};
    if (getCondition(conditions, 'PodScheduled')?.status === 'False') return 'no node fits';
    return getCondition(conditions, 'Ready')?.status === 'True' ? `${phase}, ready` : phase;
  }
  if (group === 'discovery.k8s.io') {
    const endpoints = (object as EndpointSlice).endpoints ?? [];
    return `${endpoints.filter(({ conditions }) => conditions?.ready !== false).length} of ${endpoints.length} ready`;
  }
  if (group !== 'apps') return undefined;
  const { spec, status } = object as Partial<ReplicaSet>;
  if (spec?.replicas === undefined) return undefined;
  if (subresource === 'status') return `${status?.readyReplicas ?? 0} of ${status?.replicas ?? 0} ready`;
  return spec.replicas === 1 ? '1 replica' : `${spec.replicas} replicas`;
}
