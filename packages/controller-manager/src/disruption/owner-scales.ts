import {
  controllerOf,
  Deployment,
  qualifiedResource,
  ReplicaSet,
  ReplicationController,
  type ResourceType,
  StatefulSet,
} from '@kubelab/api';
import type { ControllerDeps } from '@kubelab/client';
import type { Cached } from '../shared/objects.ts';
import type { CachedPod } from '../shared/pods.ts';
import { ScaleClient } from '../shared/scale-client.ts';

type CachedOwner = Cached<Deployment | ReplicaSet | ReplicationController | StatefulSet>;

interface OwnerScale {
  readonly uid: string;
  readonly replicas: number;
}

/**
 * Returns a function that looks up the desired replica count of a pod's controller: from the cache for known
 * kinds, and from the scale subresource for other kinds (PDB-2).
 */
export function ownerScales({ client, informers, clock }: ControllerDeps) {
  const sets = informers.of(ReplicaSet);
  const deployments = informers.of(Deployment);
  const statefulSets = informers.of(StatefulSet);
  const replicationControllers = informers.of(ReplicationController);
  const scales = new ScaleClient(client, clock);

  return async (pod: CachedPod): Promise<OwnerScale> => {
    const ref = controllerOf(pod);
    if (ref === undefined) return { uid: pod.metadata.uid, replicas: 0 };
    const { namespace = '' } = pod.metadata;
    const key = `${namespace}/${ref.name}`;
    const is = ({ apiVersion, kind }: ResourceType) => ref.apiVersion === apiVersion && ref.kind === kind;
    const scaleOf = (owner: CachedOwner | undefined, uid: string | undefined): OwnerScale => {
      if (owner === undefined || owner.metadata.uid !== uid)
        throw new Error(`found no controllers for pod "${pod.metadata.name}"`);
      return { uid, replicas: owner.spec.replicas ?? 1 };
    };
    if (is(ReplicationController)) return scaleOf(replicationControllers.get(key), ref.uid);
    if (is(StatefulSet)) return scaleOf(statefulSets.get(key), ref.uid);
    if (is(ReplicaSet)) {
      const set = sets.get(key);
      const owner = set?.metadata.uid === ref.uid ? controllerOf(set) : undefined;
      if (owner?.kind !== Deployment.kind) return scaleOf(set, ref.uid);
      return scaleOf(deployments.get(`${namespace}/${owner.name}`), owner.uid);
    }
    const type = await scales.typeOf(ref);
    if (type.isScalable !== true)
      throw new Error(`${qualifiedResource(type)} does not implement the scale subresource`);
    return { uid: ref.uid, replicas: (await scales.get(ref, namespace)).spec?.replicas ?? 0 };
  };
}
