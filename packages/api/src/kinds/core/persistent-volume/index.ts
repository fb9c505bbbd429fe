import { validateEach } from '../../../field-errors.ts';
import type { PersistentVolume, PersistentVolumeClaim } from '../../../generated/types.ts';
import { storageClassOf } from '../../../helpers/storage-class.ts';
import type { KindRules } from '../../../kind-rules.ts';
import { nodeTermWarnings } from '../../shared/node-labels.ts';
import { oldVolumeWarnings } from '../../shared/pod-template/warnings.ts';
import { canonicalizeResources } from '../../shared/resources.ts';
import { UNSET, withNameAndAge } from '../../shared/table.ts';
import { defaultDriverSources } from '../../shared/volume-sources.ts';
import { OLD_MOUNT_OPTIONS, validatePersistentVolume } from './validation.ts';

export const persistentVolumeRules: KindRules<PersistentVolume> = {
  applyDefaults: defaultPersistentVolume,
  firstStatus: ({ metadata }) => ({ phase: 'Pending', lastPhaseTransitionTime: metadata.creationTimestamp }),
  stampTimes: stampPhase,
  validate: validatePersistentVolume,
  warnings: volumeWarnings,
  deletion: { answersWithObject: true },
  printer: withNameAndAge(
    [
      'Name',
      'Capacity',
      'Access Modes',
      'Reclaim Policy',
      'Status',
      'Claim',
      'StorageClass',
      'VolumeAttributesClass',
      'Reason',
      'Age',
      '|VolumeMode',
    ],
    (volume) => {
      const { spec, status } = volume;
      const claim = spec.claimRef;
      return [
        String(spec.capacity?.storage ?? '0'),
        accessModes(spec.accessModes),
        spec.persistentVolumeReclaimPolicy ?? '',
        phaseOf(volume),
        claim === undefined ? '' : `${claim.namespace}/${claim.name}`,
        storageClassOf(volume),
        spec.volumeAttributesClassName ?? UNSET,
        status?.reason ?? '',
        spec.volumeMode ?? UNSET,
      ];
    },
  ),
};

function defaultPersistentVolume(volume: PersistentVolume): void {
  volume.spec ??= {};
  volume.spec.persistentVolumeReclaimPolicy ||= 'Retain';
  volume.spec.volumeMode ??= 'Filesystem';
  canonicalizeResources(volume.spec.capacity);
  if (volume.spec.hostPath !== undefined) volume.spec.hostPath.type ??= '';
  defaultDriverSources(volume.spec);
  volume.status ??= {};
  volume.status.phase ||= 'Pending';
}

/** Records when the phase last changed, unless the client gives a time of its own. */
function stampPhase({ status }: PersistentVolume, now: string, old?: PersistentVolume): void {
  if (status === undefined || old === undefined) return;
  const before = old.status?.lastPhaseTransitionTime;
  if ((status.lastPhaseTransitionTime ?? before) !== before) return;
  const time = status.phase === old.status?.phase ? before : now;
  if (time !== undefined) status.lastPhaseTransitionTime = time;
}

const OLD_ANNOTATIONS = {
  'volume.beta.kubernetes.io/storage-class':
    'deprecated since v1.8; use "storageClassName" attribute instead',
  [OLD_MOUNT_OPTIONS]: 'deprecated since v1.31; use "mountOptions" attribute instead',
};

function* volumeWarnings({ metadata, spec }: PersistentVolume): Iterable<string> {
  for (const [key, why] of Object.entries(OLD_ANNOTATIONS))
    if (metadata.annotations?.[key] !== undefined) yield `metadata.annotations[${key}]: ${why}`;
  if (spec === undefined) return;
  if (spec.persistentVolumeReclaimPolicy === 'Recycle') {
    const why = 'Instead, the recommended approach is to use dynamic provisioning.';
    yield `spec.persistentVolumeReclaimPolicy: The Recycle reclaim policy is deprecated. ${why}`;
  }
  const terms = spec.nodeAffinity?.required?.nodeSelectorTerms ?? [];
  yield* validateEach(terms, 'spec.nodeAffinity.required.nodeSelectorTerms', nodeTermWarnings);
  yield* oldVolumeWarnings(spec, 'spec');
}

const SHORT_MODES: Readonly<Record<string, string>> = {
  ReadWriteOnce: 'RWO',
  ReadOnlyMany: 'ROX',
  ReadWriteMany: 'RWX',
  ReadWriteOncePod: 'RWOP',
};

/** Formats access modes as comma-separated abbreviations, in upstream's order and without duplicates. */
export function accessModes(modes: readonly string[] | undefined): string {
  return Object.entries(SHORT_MODES)
    .filter(([mode]) => modes?.includes(mode))
    .map(([, short]) => short)
    .join(',');
}

export function phaseOf(object: PersistentVolume | PersistentVolumeClaim): string {
  return object.metadata.deletionTimestamp === undefined ? (object.status?.phase ?? '') : 'Terminating';
}
