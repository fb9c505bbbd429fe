import {
  BOUND_BY_CONTROLLER,
  claimRefOf,
  type DeepReadonly,
  PersistentVolume,
  PersistentVolumeClaim,
  SELECTED_NODE,
} from '@kubelab/api';
import type { ControllerDeps } from '@kubelab/client';
import type { AssumedWrites } from '../core/assumed-writes.ts';
import type { ClusterObjects, PreBindPlugin } from '../core/framework.ts';
import { isAccessible, openClaims, volumeChooser, whyUnbindable } from '../filters/volume-binding.ts';

type AnyClaim = DeepReadonly<PersistentVolumeClaim>;
type AnyVolume = DeepReadonly<PersistentVolume>;

const CLAIM_POLL_MS = 500;
const CLAIM_TIMEOUT_MS = 10 * 60_000;

/**
 * For each claim that waits for its first consumer, reserves a free volume or asks the provisioner for one,
 * and waits until the claims are bound. Each write has the cached resourceVersion as a precondition; after a
 * conflict, the pod is rescheduled.
 */
export function volumePreBind(
  { client, clock }: Pick<ControllerDeps, 'client' | 'clock'>,
  objects: ClusterObjects,
  assumed: AssumedWrites,
): PreBindPlugin {
  return {
    name: 'VolumeBinding',
    hasWork: (pod) => openClaims(pod, objects).length > 0,
    async preBind(pod, nodeName, signal, node) {
      const open = new Set(openClaims(pod, objects));
      if (open.size === 0) return;
      // Another pod may have taken a volume while this pod's devices were being prepared.
      const volumes = volumeChooser(open, objects)(node);
      const why = whyUnbindable(volumes, node, objects);
      if (why !== undefined) throw new Error(`binding volumes: ${why}`);
      const chosen = [...volumes];
      await Promise.all(
        chosen.map(([claim, volume]) => (volume ? reserve(volume, claim) : selectNode(claim, nodeName))),
      );
      const deadlineMs = clock.monotonic() + CLAIM_TIMEOUT_MS;
      while (chosen.filter(([claim, volume]) => !isBound(claim, volume, nodeName)).length > 0) {
        if (clock.monotonic() > deadlineMs) throw new Error('binding volumes: context deadline exceeded');
        await clock.sleep(CLAIM_POLL_MS, signal);
      }
    },
  };

  async function reserve(volume: AnyVolume, claim: AnyClaim): Promise<void> {
    if (volume.spec?.claimRef?.uid === claim.metadata.uid) return;
    const { name, uid, resourceVersion } = volume.metadata;
    const claimRef = claimRefOf(claim);
    // A volume that a user pre-bound to the claim is not marked as bound by the controller.
    const annotations = volume.spec?.claimRef === undefined ? { [BOUND_BY_CONTROLLER]: 'yes' } : {};
    const patch = { metadata: { uid, resourceVersion, annotations }, spec: { claimRef } };
    const write = client.patch(PersistentVolume, { name }, patch, { type: 'merge' });
    await assumed.assume(volume, { ...volume, spec: { ...volume.spec, claimRef } }, write);
  }

  async function selectNode(claim: AnyClaim, nodeName: string): Promise<void> {
    const { name, namespace, uid, resourceVersion, annotations: old } = claim.metadata;
    if (old?.[SELECTED_NODE] !== undefined) return;
    const annotations = { ...old, [SELECTED_NODE]: nodeName };
    const patch = { metadata: { uid, resourceVersion, annotations } };
    const write = client.patch(PersistentVolumeClaim, { name, namespace }, patch, { type: 'merge' });
    await assumed.assume(claim, { ...claim, metadata: { ...claim.metadata, annotations } }, write);
  }

  /**
   * Throws if the claim will not be bound as planned. A provisioner removes the selected node to ask for
   * another one.
   */
  function isBound({ metadata }: AnyClaim, volume: AnyVolume | undefined, nodeName: string): boolean {
    const { name, namespace = '', uid } = metadata;
    const claim = objects.volumeClaim(namespace, name);
    if (claim?.metadata.uid !== uid) throw new Error(`binding volumes: PVC "${name}" was deleted`);
    if (volume === undefined) {
      if (claim.metadata.annotations?.[SELECTED_NODE] !== nodeName)
        throw new Error(`binding volumes: provisioning failed for PVC "${name}"`);
    } else if (objects.volume(volume.metadata.name)?.spec?.claimRef?.uid !== uid)
      throw new Error(`binding volumes: ClaimRef got reset for pv "${volume.metadata.name}"`);
    const node = objects.node(nodeName);
    if (node === undefined) throw new Error(`binding volumes: failed to get node "${nodeName}"`);
    const bound = objects.volume(claim.spec?.volumeName ?? '');
    if (bound === undefined) return false;
    if (!isAccessible(bound, node)) {
      const why = `pv "${bound.metadata.name}" node affinity doesn't match node "${nodeName}"`;
      throw new Error(`binding volumes: ${why}: no matching NodeSelectorTerms`);
    }
    return claim.status?.phase === 'Bound';
  }
}
