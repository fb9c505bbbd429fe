import {
  controllerOf,
  type DeepReadonly,
  LabelMatcher,
  labelSelectorMatcher,
  labelSetMatcher,
  Namespace,
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
  PodDisruptionBudget,
  ReplicaSet,
  ReplicationController,
  Service,
  StatefulSet,
  StorageClass,
} from '@kubelab/api';
import { indexBySelector, type InformerFactory } from '@kubelab/client';
import type { AssumedWrites } from '../core/assumed-writes.ts';
import type { ClusterObjects } from '../core/framework.ts';
import type { AnyPod } from '../core/pod-info.ts';

/** Returns cache lookups for the objects that plugins need besides nodes and pods. */
export function clusterObjects(informers: InformerFactory, assumed: AssumedWrites): ClusterObjects {
  const nodes = informers.of(Node);
  const namespaces = informers.of(Namespace);
  const servicesOf = indexBySelector(
    informers.of(Service),
    ({ spec }) => spec?.selector && labelSetMatcher(spec.selector),
  );
  const replicaSets = informers.of(ReplicaSet);
  const replicationControllers = informers.of(ReplicationController);
  const statefulSets = informers.of(StatefulSet);
  const budgets = informers.of(PodDisruptionBudget);
  const claims = informers.of(PersistentVolumeClaim);
  const volumes = informers.of(PersistentVolume);
  const storageClasses = informers.of(StorageClass);

  return {
    node: (name) => nodes.get(name),
    namespaceLabels: (name) => namespaces.get(name)?.metadata.labels,
    namespaces: () => namespaces.list(),
    ownerSelector,
    disruptionBudgets: (namespace) => budgets.byNamespace(namespace),
    volumeClaim: (namespace, name) => assumed.over(claims.get(`${namespace}/${name}`)),
    volume: (name) => assumed.over(volumes.get(name)),
    volumes: () => volumes.list().map((volume) => assumed.over(volume)),
    storageClass: (name) => storageClasses.get(name),
    // These three stubs are replaced by the optional part `csi`.
    csiNode: () => undefined,
    csiDriver: () => undefined,
    storageCapacities: () => [],
  };

  function ownerSelector(pod: AnyPod): LabelMatcher | undefined {
    const namespace = pod.metadata.namespace ?? '';
    const matchers = servicesOf(pod).map(({ spec }) => labelSetMatcher(spec?.selector));
    const own = controllerSelector(pod, namespace);
    const requirements = [...matchers, ...(own === undefined ? [] : [own])].flatMap(
      (matcher) => matcher.requirements,
    );
    return requirements.length === 0 ? undefined : new LabelMatcher(requirements);
  }

  function controllerSelector(pod: AnyPod, namespace: string): LabelMatcher | undefined {
    const owner = controllerOf(pod);
    if (owner === undefined) return undefined;
    const key = `${namespace}/${owner.name}`;
    if (owner.kind === 'ReplicationController') {
      const selector: DeepReadonly<Record<string, string>> | undefined =
        replicationControllers.get(key)?.spec?.selector;
      return selector === undefined ? undefined : labelSetMatcher(selector);
    }
    if (owner.kind !== 'ReplicaSet' && owner.kind !== 'StatefulSet') return undefined;
    const set = (owner.kind === 'ReplicaSet' ? replicaSets : statefulSets).get(key);
    return set === undefined ? undefined : labelSelectorMatcher(set.spec?.selector);
  }
}
