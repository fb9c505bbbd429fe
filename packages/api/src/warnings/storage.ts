/** Warnings about persistent volumes, storage classes and what drivers report of them. */
import type { CSIStorageCapacity, PersistentVolume, StorageClass } from '../generated/types.ts';
import { nodeTermWarnings, oldLabel } from '../kinds/shared/node-labels.ts';
import { oldVolumeWarnings } from '../kinds/shared/pod-template/warnings.ts';

const OLD_ANNOTATIONS = {
  'volume.beta.kubernetes.io/storage-class':
    'deprecated since v1.8; use "storageClassName" attribute instead',
  'volume.beta.kubernetes.io/mount-options': 'deprecated since v1.31; use "mountOptions" attribute instead',
};

export function* volumeWarnings({ metadata, spec }: PersistentVolume): Iterable<string> {
  for (const [key, why] of Object.entries(OLD_ANNOTATIONS))
    if (metadata.annotations?.[key] !== undefined) yield `metadata.annotations[${key}]: ${why}`;
  if (spec === undefined) return;
  if (spec.persistentVolumeReclaimPolicy === 'Recycle') {
    const why = 'Instead, the recommended approach is to use dynamic provisioning.';
    yield `spec.persistentVolumeReclaimPolicy: The Recycle reclaim policy is deprecated. ${why}`;
  }
  const terms = spec.nodeAffinity?.required?.nodeSelectorTerms ?? [];
  for (const [index, term] of terms.entries())
    yield* nodeTermWarnings(term, `spec.nodeAffinity.required.nodeSelectorTerms[${index}]`);
  yield* oldVolumeWarnings(spec, 'spec');
}

export function* storageClassWarnings({ allowedTopologies }: StorageClass): Iterable<string> {
  for (const [index, { matchLabelExpressions }] of (allowedTopologies ?? []).entries())
    for (const [i, { key }] of (matchLabelExpressions ?? []).entries()) {
      const why = oldLabel(key);
      if (why !== undefined) yield `allowedTopologies[${index}].matchLabelExpressions[${i}].key: ${why}`;
    }
}

export function* capacityWarnings({ nodeTopology }: CSIStorageCapacity): Iterable<string> {
  yield* nodeTermWarnings(nodeTopology as Parameters<typeof nodeTermWarnings>[0], 'nodeTopology');
  for (const label of Object.keys(nodeTopology?.matchLabels ?? {})) {
    const why = oldLabel(label);
    if (why !== undefined) yield `nodeTopology.matchLabels.${label}: ${why}`;
  }
}
