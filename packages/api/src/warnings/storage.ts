/** Warnings about persistent volumes, storage classes and what drivers report of them. */
import type { CSIStorageCapacity, StorageClass } from '../generated/types.ts';
import { nodeTermWarnings, oldLabel } from '../kinds/shared/node-labels.ts';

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
