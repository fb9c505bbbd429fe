import type { PersistentVolumeClaim } from '../../../generated/types.ts';
import { STORAGE_CLASS_ANNOTATION, storageClassOf } from '../../../helpers/storage-class.ts';
import type { KindRules } from '../../../kind-rules.ts';
import type { NewObject } from '../../../meta.ts';
import { defaultClaimSpec, storageWarnings } from '../../shared/claim-spec.ts';
import { canonicalizeResources } from '../../shared/resources.ts';
import { UNSET, withNameAndAge } from '../../shared/table.ts';
import { accessModes, phaseOf } from '../persistent-volume/index.ts';
import { persistentVolumeClaimQuota } from './quota.ts';
import { validateClaimStatus, validatePersistentVolumeClaim } from './validation.ts';

export const persistentVolumeClaimRules: KindRules<PersistentVolumeClaim> = {
  applyDefaults: defaultPersistentVolumeClaim,
  firstStatus: () => ({ phase: 'Pending' }),
  prepareForCreate: mirrorDataSource,
  prepareForUpdate: mirrorDataSource,
  validate: validatePersistentVolumeClaim,
  validateStatus: validateClaimStatus,
  warnings: claimWarnings,
  deletion: { answersWithObject: true },
  quota: persistentVolumeClaimQuota,
  printer: withNameAndAge(
    [
      'Name',
      'Status',
      'Volume',
      'Capacity',
      'Access Modes',
      'StorageClass',
      'VolumeAttributesClass',
      'Age',
      '|VolumeMode',
    ],
    (claim) => {
      const { spec, status } = claim;
      const isBound = Boolean(spec.volumeName);
      return [
        phaseOf(claim),
        spec.volumeName ?? '',
        isBound ? String(status?.capacity?.storage ?? '0') : '',
        isBound ? accessModes(status?.accessModes) : '',
        storageClassOf(claim),
        spec.volumeAttributesClassName ?? UNSET,
        spec.volumeMode ?? UNSET,
      ];
    },
  ),
};

export function defaultPersistentVolumeClaim(
  claim: PersistentVolumeClaim | NewObject<PersistentVolumeClaim>,
): void {
  claim.spec ??= {};
  defaultClaimSpec(claim.spec);
  claim.status ??= {};
  claim.status.phase ||= 'Pending';
  canonicalizeResources(claim.status.capacity);
  canonicalizeResources(claim.status.allocatedResources);
}

const DATA_SOURCES = new Set(['/PersistentVolumeClaim', 'snapshot.storage.k8s.io/VolumeSnapshot']);

/**
 * `dataSource` and `dataSourceRef` name the same source, so each is filled from the other. The older field,
 * `dataSource`, supports fewer kinds. If only it is set and its kind is unsupported, it is silently dropped,
 * unless the stored claim has a source.
 */
function mirrorDataSource({ spec }: PersistentVolumeClaim, old?: PersistentVolumeClaim): void {
  // A source in another namespace needs the CrossNamespaceVolumeDataSource feature, which is off by default.
  if (spec.dataSourceRef?.namespace && old?.spec.dataSourceRef === undefined) delete spec.dataSourceRef;
  const { dataSource, dataSourceRef } = spec;
  if (dataSourceRef !== undefined) {
    const { namespace, ...source } = dataSourceRef;
    if (!namespace) spec.dataSource ??= source;
  } else if (dataSource !== undefined) {
    const isKnown = DATA_SOURCES.has(`${dataSource.apiGroup ?? ''}/${dataSource.kind}`);
    if (isKnown || old?.spec.dataSource !== undefined) spec.dataSourceRef = { ...dataSource };
    else delete spec.dataSource;
  }
}

function* claimWarnings({ metadata, spec }: PersistentVolumeClaim): Iterable<string> {
  if (metadata.annotations?.[STORAGE_CLASS_ANNOTATION] !== undefined)
    yield `metadata.annotations[${STORAGE_CLASS_ANNOTATION}]: deprecated since v1.8; use "storageClassName" attribute instead`;
  if (spec !== undefined) yield* storageWarnings(spec, 'spec');
}
