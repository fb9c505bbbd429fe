import {
  controllerOf,
  Deployment,
  type OwnerReference,
  qualifiedResource,
  ReplicaSet,
  ReplicationController,
  type Scale,
  StatefulSet,
} from '@kubelab/api';
import type { ControllerDeps } from '@kubelab/client';
import type { Cached } from '../shared/objects.ts';
import type { CachedPod } from '../shared/pods.ts';
import { ScaleClient } from '../shared/scale-client.ts';

interface OwnerScale {
  readonly uid: string;
  readonly replicas: number;
}

/** The number of pods that a pod's controller wants: for known kinds from the caches, for others from their scale subresource (PDB-2). */
export class OwnerScales {
  readonly #of: (ref: Cached<OwnerReference>, key: string) => OwnerScale | undefined;
  readonly #scales: ScaleClient;

  constructor({ client, informers, clock }: ControllerDeps) {
    const sets = informers.of(ReplicaSet);
    const deployments = informers.of(Deployment);
    const statefulSets = informers.of(StatefulSet);
    const replicationControllers = informers.of(ReplicationController);
    this.#scales = new ScaleClient(client, clock);
    const replicasOf = (owner: { readonly spec: { readonly replicas?: number | undefined } } | undefined) =>
      owner?.spec.replicas ?? 1;
    this.#of = (ref, key) => {
      if (ref.apiVersion === ReplicationController.apiVersion && ref.kind === ReplicationController.kind)
        return { uid: ref.uid, replicas: replicasOf(replicationControllers.get(key)) };
      if (ref.apiVersion !== ReplicaSet.apiVersion) return undefined;
      if (ref.kind === StatefulSet.kind) return { uid: ref.uid, replicas: replicasOf(statefulSets.get(key)) };
      if (ref.kind !== ReplicaSet.kind) return undefined;
      const set = sets.get(key);
      const owner = set === undefined ? undefined : controllerOf(set);
      const deployment =
        owner?.kind === Deployment.kind
          ? deployments.get(`${set?.metadata.namespace}/${owner.name}`)
          : undefined;
      return deployment === undefined
        ? { uid: ref.uid, replicas: replicasOf(set) }
        : { uid: deployment.metadata.uid, replicas: replicasOf(deployment) };
    };
  }

  async of(pod: CachedPod): Promise<OwnerScale> {
    const ref = controllerOf(pod);
    if (ref === undefined) return { uid: pod.metadata.uid, replicas: 0 };
    const { namespace = '' } = pod.metadata;
    const known = this.#of(ref, `${namespace}/${ref.name}`);
    if (known !== undefined) return known;
    const type = await this.#scales.typeOf(ref);
    if (type.isScalable !== true)
      throw new Error(`${qualifiedResource(type)} does not implement the scale subresource`);
    const scale: Scale = await this.#scales.get(ref, namespace);
    return { uid: ref.uid, replicas: scale.spec?.replicas ?? 0 };
  }
}
