import type { PersistentVolumeClaim } from '../../../generated/types.ts';
import type { KindRules } from '../../../kind-rules.ts';
import type { NewObject } from '../../../meta.ts';
import { defaultClaimSpec, storageWarnings } from '../../shared/claim-spec.ts';
import { UNSET, withNameAndAge } from '../../shared/table.ts';
import { accessModes, classOf, phaseOf } from '../persistent-volume/index.ts';
import { persistentVolumeClaimQuota } from './quota.ts';
import { OLD_CLASS, validateClaimStatus, validatePersistentVolumeClaim } from './validation.ts';

export const persistentVolumeClaimRules: KindRules<PersistentVolumeClaim> = {
  applyDefaults: defaultStandaloneClaim,
  firstStatus: () => ({ phase: 'Pending' }),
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
      const { metadata, spec, status } = claim;
      const isBound = Boolean(spec.volumeName);
      return [
        phaseOf(claim),
        spec.volumeName ?? '',
        isBound ? String(status?.capacity?.storage ?? '0') : '',
        isBound ? accessModes(status?.accessModes) : '',
        classOf(metadata, spec),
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
}

const DATA_SOURCES = new Set(['/PersistentVolumeClaim', 'snapshot.storage.k8s.io/VolumeSnapshot']);

/** Sets the defaults of a claim that is not a template. Silently drops a `dataSource` whose kind is only valid in `dataSourceRef`. */
function defaultStandaloneClaim(claim: PersistentVolumeClaim): void {
  const { dataSource, dataSourceRef } = claim.spec ?? {};
  const isAlone = dataSource !== undefined && dataSourceRef === undefined;
  if (isAlone && !DATA_SOURCES.has(`${dataSource.apiGroup ?? ''}/${dataSource.kind}`))
    delete claim.spec.dataSource;
  defaultPersistentVolumeClaim(claim);
}

function* claimWarnings({ metadata, spec }: PersistentVolumeClaim): Iterable<string> {
  if (metadata.annotations?.[OLD_CLASS] !== undefined)
    yield `metadata.annotations[${OLD_CLASS}]: deprecated since v1.8; use "storageClassName" attribute instead`;
  if (spec !== undefined) yield* storageWarnings(spec, 'spec');
}
