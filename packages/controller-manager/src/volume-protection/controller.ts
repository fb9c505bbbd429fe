/**
 * Protects volumes and claims that are in use. A deleted claim is kept until no pod uses it. A deleted volume
 * is kept until no claim is bound to it. The API server adds the finalizers during admission, and this
 * controller removes them.
 *
 * Reads: persistentvolumeclaims, persistentvolumes, pods (cache; pods are listed from the API server before a
 * claim is released).
 *
 * Writes: finalizers of persistentvolumeclaims, persistentvolumes, volumeattributesclasses;
 * persistentvolumeclaims/status (`unused-condition.ts`).
 */
import {
  claimNamesOf,
  isTerminating,
  type KubeObject,
  objectKey,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  type ResourceType,
  VolumeAttributesClass,
} from '@kubelab/api';
import { type ControllerDeps, type ControllerSpec, done, type KubeClient } from '@kubelab/client';
import { FeatureGates } from '@kubelab/component-base/feature-gates';
import { indexByClaim } from '../shared/claim-index.ts';
import type { Cached } from '../shared/objects.ts';
import { restAfterListing } from '../shared/rest.ts';
import { enqueueSelf, onAny, onLatest } from '../shared/watching.ts';
import { ifThere } from '../shared/writes.ts';
import { updateUnusedCondition } from './unused-condition.ts';

const WAITING = 'waiting-for-release';
const CLAIM_FINALIZER = 'kubernetes.io/pvc-protection';
const VOLUME_FINALIZER = 'kubernetes.io/pv-protection';
const CLASS_FINALIZER = 'kubernetes.io/vac-protection';

/**
 * Deleted claims are queued by namespace, so that one live list of pods serves all of a namespace's claims.
 * A claim's own key is queued to update its `Unused` condition.
 */
export function claimProtectionController(
  deps: ControllerDeps,
  gates = new FeatureGates([]),
): ControllerSpec {
  const { client, informers } = deps;
  const claims = informers.of(PersistentVolumeClaim);
  const pods = informers.of(Pod);
  const podsOf = indexByClaim(pods);
  const isWaiting = (claim?: Cached<PersistentVolumeClaim>) =>
    claim !== undefined && isTerminating(claim) && isProtected(claim, CLAIM_FINALIZER);
  claims.addIndex(WAITING, (claim) => (isWaiting(claim) ? [claim.metadata.namespace ?? ''] : []));
  const seemsUnused = (claim: Cached<PersistentVolumeClaim>) =>
    !podsOf(claim).some((pod) => isUser(pod, claim.metadata.name));
  return {
    name: 'pvc-protection-controller',
    workers: 2,
    watch(enqueue) {
      // Claims are often deleted together. If listing the pods is expensive, wait for the other claims first.
      const collect = (namespace = '') =>
        enqueue(namespace, restAfterListing(pods.byNamespace(namespace).length).restMs);
      onLatest(claims, (claim) => isWaiting(claim) && collect(claim.metadata.namespace));
      onAny(pods, (pod) => {
        const { namespace = '' } = pod.metadata;
        if (claimNamesOf(pod).some((name) => isWaiting(claims.get(`${namespace}/${name}`))))
          collect(namespace);
      });

      if (!gates.enabled('PersistentVolumeClaimUnusedSinceTime')) return;
      onLatest(claims, (claim) => enqueue(objectKey(claim)));
      onLatest(pods, (pod) => {
        for (const name of claimNamesOf(pod)) enqueue(`${pod.metadata.namespace}/${name}`);
      });
    },
    async reconcile(key) {
      if (key.includes('/')) {
        const claim = claims.get(key);
        if (claim !== undefined) await updateUnusedCondition(deps, claim, podsOf(claim));
        return done;
      }

      const namespace = key;
      const candidates = claims.byIndex(WAITING, namespace).filter(seemsUnused);
      if (candidates.length === 0) return done;
      // List the pods from the API server, because a pod that uses a claim may not be in the cache yet. The
      // list only counts for claims that were deleted before it was requested.
      const { items } = await client.list(Pod, { namespace });
      const used = new Set(items.flatMap((pod) => claimNamesOf(pod).filter((name) => isUser(pod, name))));
      const failures: unknown[] = [];
      for (const claim of candidates)
        if (!used.has(claim.metadata.name) && seemsUnused(claim))
          await release(client, PersistentVolumeClaim, claim, CLAIM_FINALIZER).catch((error: unknown) =>
            failures.push(error),
          );
      if (failures.length > 0) throw failures[0];
      return restAfterListing(items.length);
    },
  };
}

export function volumeProtectionController({ client, informers }: ControllerDeps): ControllerSpec {
  const volumes = informers.of(PersistentVolume);
  return {
    name: 'pv-protection-controller',
    workers: 1,
    watch: (enqueue) => enqueueSelf(volumes, enqueue),
    async reconcile(key) {
      const volume = volumes.get(key);
      if (volume === undefined || !isTerminating(volume) || !isProtected(volume, VOLUME_FINALIZER))
        return done;
      if (volume.status?.phase !== 'Bound') await release(client, PersistentVolume, volume, VOLUME_FINALIZER);
      return done;
    },
  };
}

/**
 * Blocks the deletion of a VolumeAttributesClass that a claim or volume uses or is switching to. Unlike the
 * protection controllers for claims and volumes, this one adds its finalizer itself.
 */
export function attributesClassProtectionController({ client, informers }: ControllerDeps): ControllerSpec {
  const classes = informers.of(VolumeAttributesClass);
  const claims = informers.of(PersistentVolumeClaim);
  const volumes = informers.of(PersistentVolume);
  return {
    name: 'volumeattributesclass-protection-controller',
    workers: 1,
    watch(enqueue) {
      enqueueSelf(classes, enqueue);
      const wake = () => {
        for (const each of classes.list()) if (isTerminating(each)) enqueue(each.metadata.name);
      };
      onAny(claims, wake);
      onAny(volumes, wake);
    },
    async reconcile(name) {
      const found = classes.get(name);
      if (found === undefined) return done;
      const has = isProtected(found, CLASS_FINALIZER);
      if (!isTerminating(found) && !has) {
        const finalizers = [...(found.metadata.finalizers ?? []), CLASS_FINALIZER];
        await ifThere(() =>
          client.update(VolumeAttributesClass, { ...found, metadata: { ...found.metadata, finalizers } }),
        );
      }
      const isUsed =
        volumes.list().some(({ spec }) => spec?.volumeAttributesClassName === name) ||
        claims
          .list()
          .some(({ spec, status }) =>
            [
              spec?.volumeAttributesClassName,
              status?.currentVolumeAttributesClassName,
              status?.modifyVolumeStatus?.targetVolumeAttributesClassName,
            ].includes(name),
          );
      if (isTerminating(found) && has && !isUsed)
        await release(client, VolumeAttributesClass, found, CLASS_FINALIZER);
      return done;
    },
  };
}

/**
 * Reports whether the pod uses the claim. A terminated pod still counts, because its node may have the volume
 * mounted.
 *
 * The exception is the claim of an ephemeral volume, once the kubelet has shut the pod down. That claim
 * counts as unused, because the pod's deletion may be waiting for the claim to be deleted.
 */
function isUser(pod: Cached<Pod>, claim: string): boolean {
  const { spec, metadata } = pod;
  // An unscheduled pod does not count, because a kubelet does not start a pod whose claim is being deleted.
  if (!spec.nodeName) return false;
  const isNamed = spec.volumes?.some((volume) => volume.persistentVolumeClaim?.claimName === claim) === true;
  const isShutDown = isTerminating(pod) && metadata.deletionGracePeriodSeconds === 0;
  return isNamed || (!isShutDown && claimNamesOf(pod).includes(claim));
}

function isProtected({ metadata }: Cached<KubeObject>, finalizer: string): boolean {
  return (metadata.finalizers ?? []).includes(finalizer);
}

export async function release(
  client: KubeClient,
  type: ResourceType,
  object: Cached<KubeObject>,
  finalizer: string,
): Promise<void> {
  const finalizers = (object.metadata.finalizers ?? []).filter((one) => one !== finalizer);
  await ifThere(() => client.update(type, { ...object, metadata: { ...object.metadata, finalizers } }));
}
