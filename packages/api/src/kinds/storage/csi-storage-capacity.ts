import type { CSIStorageCapacity } from '../../generated/types.ts';
import type { KindRules } from '../../kind-rules.ts';
import { dnsSubdomain, type Errors, immutable, requiredAs } from '../shared/checks.ts';
import { validateLabelSelector } from '../shared/labels.ts';
import { nodeTermWarnings, oldLabel } from '../shared/node-labels.ts';
import { validateAmount } from '../shared/resources.ts';
import { columns, UNSET } from '../shared/table.ts';

export const csiStorageCapacityRules: KindRules<CSIStorageCapacity> = {
  allowsUnconditionalUpdate: false,
  validate: validateCsiStorageCapacity,
  warnings: capacityWarnings,
  printer: {
    columns: columns('Name', 'StorageClassName', 'Capacity'),
    cells: ({ metadata, storageClassName, capacity }) => [
      metadata.name,
      storageClassName,
      String(capacity ?? UNSET),
    ],
  },
};

function* validateCsiStorageCapacity(capacity: CSIStorageCapacity, old?: CSIStorageCapacity): Errors {
  if (old === undefined) {
    yield* validateLabelSelector(capacity.nodeTopology, 'nodeTopology');
    yield* requiredAs(dnsSubdomain, 'storageClassName', capacity.storageClassName);
  } else {
    yield* immutable('nodeTopology', capacity.nodeTopology, old.nodeTopology);
    yield* immutable('storageClassName', capacity.storageClassName, old.storageClassName);
  }
  if (capacity.capacity !== undefined && capacity.capacity !== old?.capacity)
    yield* validateAmount('storage', capacity.capacity, 'capacity');
}

function* capacityWarnings({ nodeTopology }: CSIStorageCapacity): Iterable<string> {
  yield* nodeTermWarnings(nodeTopology, 'nodeTopology');
  for (const label of Object.keys(nodeTopology?.matchLabels ?? {})) {
    const why = oldLabel(label);
    if (why !== undefined) yield `nodeTopology.matchLabels.${label}: ${why}`;
  }
}
