import { posix } from 'node:path';
import { forbidden, notSupported, ratcheted, required } from '../../../field-errors.ts';
import type {
  NodeSelectorTerm,
  PersistentVolume,
  PersistentVolumeSpec,
  VolumeNodeAffinity,
} from '../../../generated/types.ts';
import { semanticEqual } from '../../../helpers/semantic-equal.ts';
import { dnsSubdomain, type Errors, immutable, optionalOneOf, requiredAs } from '../../shared/checks.ts';
import { validateAccessModes, VOLUME_MODES } from '../../shared/claim-spec.ts';
import { validateNodeSelector } from '../../shared/pod-template/affinity.ts';
import { noBacksteps } from '../../shared/pod-template/file-paths.ts';
import { notBelowZero, positiveAmount } from '../../shared/resources.ts';
import { COMMON_SOURCES, type SourceRules, validateSourceOf } from '../../shared/volume-sources.ts';

const { storageos, csi, ...olderSources } = COMMON_SOURCES;
/** The order matters: if a volume has several sources, the first one is used. */
const SOURCES: SourceRules<PersistentVolumeSpec> = { ...olderSources, local: validateLocal, storageos, csi };
const SOURCE_NAMES = Object.keys(SOURCES) as (keyof PersistentVolumeSpec)[];

export function* validatePersistentVolume(volume: PersistentVolume, old?: PersistentVolume): Errors {
  const { metadata, spec } = volume;
  yield* validateModes(spec, 'spec');
  yield* validateCapacity(spec);
  const policy = spec.persistentVolumeReclaimPolicy;
  if (policy)
    yield* optionalOneOf('spec.persistentVolumeReclaimPolicy', policy, ['Delete', 'Recycle', 'Retain']);
  if (spec.nodeAffinity !== undefined) {
    const { required: selector } = spec.nodeAffinity;
    if (selector === undefined)
      yield required('spec.nodeAffinity.required', 'must specify required node constraints');
    else yield* validateNodeSelector(selector, 'spec.nodeAffinity.required');
  }
  yield* validateSource(spec, metadata.name ?? '', 'spec');
  if (spec.storageClassName) yield* dnsSubdomain('spec.storageClassName', spec.storageClassName);
  yield* optionalOneOf('spec.volumeMode', spec.volumeMode, VOLUME_MODES);
  yield* validateAttributesClass(spec);
  yield* ratcheted(validateMountOptions(volume));
  if (old !== undefined) yield* validateChange(spec, old.spec);
}

function* validateModes({ accessModes = [] }: PersistentVolumeSpec, path: string): Errors {
  if (accessModes.length === 0) yield required(`${path}.accessModes`);
  else yield* validateAccessModes(accessModes, `${path}.accessModes`);
}

function* validateCapacity({ capacity = {} }: PersistentVolumeSpec): Errors {
  const names = Object.keys(capacity);
  if (names.length === 0) yield required('spec.capacity');
  if (capacity['storage'] === undefined || names.length > 1)
    yield notSupported('spec.capacity', capacity, ['storage']);
  for (const [name, amount] of Object.entries(capacity)) {
    yield* notBelowZero(amount, `spec.capacity[${name}]`);
    yield* positiveAmount(amount, `spec.capacity[${name}]`);
  }
}

function* validateSource(spec: PersistentVolumeSpec, name: string, path: string): Errors {
  const [kind, ...more] = SOURCE_NAMES.filter((field) => spec[field] !== undefined);
  if (kind === undefined) yield required(path, 'must specify a volume type');
  else {
    yield* validateSourceOf(SOURCES, spec, kind, { path, isPersistent: true, name });
    if (kind === 'local' && spec.nodeAffinity === undefined)
      yield required(`${path}.nodeAffinity`, 'Local volume requires node affinity');
  }
  for (const other of more) yield forbidden(`${path}.${other}`, 'may not specify more than 1 volume type');
  const isRoot = spec.hostPath?.path !== undefined && posix.join('/', spec.hostPath.path, '/') === '/';
  if (isRoot && spec.persistentVolumeReclaimPolicy === 'Recycle') {
    const why = "may not be 'recycle' for a hostPath mount of '/'";
    yield forbidden(`${path}.persistentVolumeReclaimPolicy`, why);
  }
}

export const OLD_MOUNT_OPTIONS = 'volume.beta.kubernetes.io/mount-options';
const WITHOUT_MOUNT_OPTIONS = [
  'hostPath',
  'flocker',
  'fc',
  'flexVolume',
  'portworxVolume',
  'scaleIO',
  'local',
  'storageos',
  'csi',
] as const;

/** Only some volume types support the legacy annotation for mount options. */
function* validateMountOptions({ metadata, spec }: PersistentVolume): Errors {
  if (metadata.annotations?.[OLD_MOUNT_OPTIONS] === undefined) return;
  if (WITHOUT_MOUNT_OPTIONS.some((kind) => spec[kind] !== undefined))
    yield forbidden(
      `metadata.annotations.${OLD_MOUNT_OPTIONS}`,
      'may not specify mount options for this volume type',
    );
}

function* validateLocal({ path: directory }: { readonly path?: string }, path: string): Errors {
  if (!directory) yield required(`${path}.path`);
  else yield* noBacksteps(directory, `${path}.path`);
}

function* validateAttributesClass(spec: PersistentVolumeSpec): Errors {
  const name = spec.volumeAttributesClassName;
  if (name === undefined) return;
  const at = 'spec.volumeAttributesClassName';
  yield* requiredAs(dnsSubdomain, at, name, 'an empty string is disallowed');
  if (spec.csi === undefined)
    yield required('spec.csi', 'has to be specified when using volumeAttributesClassName');
}

/**
 * Rejects updates to immutable fields. The volume source cannot change, except that
 * `controllerExpandSecretRef` may be added.
 */
function* validateChange(spec: PersistentVolumeSpec, old: PersistentVolumeSpec): Errors {
  const isSame = SOURCE_NAMES.every((kind) => {
    const mayGetSecret =
      kind === 'csi' && old.csi !== undefined && old.csi.controllerExpandSecretRef === undefined;
    return semanticEqual(
      mayGetSecret ? { ...spec.csi, controllerExpandSecretRef: undefined } : spec[kind],
      old[kind],
    );
  });
  if (!isSame)
    yield forbidden('spec.persistentvolumesource', 'spec.persistentvolumesource is immutable after creation');
  yield* immutable('volumeMode', spec.volumeMode, old.volumeMode);
  if (old.nodeAffinity !== undefined && !isSameAffinity(spec.nodeAffinity, old.nodeAffinity))
    for (const error of immutable('nodeAffinity', spec.nodeAffinity, old.nodeAffinity)) {
      const detail = 'field is immutable, except for updating from beta label to GA';
      yield { ...error, detail };
    }
  if (old.volumeAttributesClassName !== undefined && spec.volumeAttributesClassName === undefined) {
    const why = 'update from non-nil value to nil is forbidden';
    yield forbidden('spec.volumeAttributesClassName', why);
  }
}

const NEW_KEYS: Readonly<Record<string, string>> = {
  'beta.kubernetes.io/arch': 'kubernetes.io/arch',
  'beta.kubernetes.io/os': 'kubernetes.io/os',
  'beta.kubernetes.io/instance-type': 'node.kubernetes.io/instance-type',
  'failure-domain.beta.kubernetes.io/region': 'topology.kubernetes.io/region',
  'failure-domain.beta.kubernetes.io/zone': 'topology.kubernetes.io/zone',
};

/**
 * Reports whether the node affinity is unchanged, apart from deprecated node labels being replaced by their
 * new names.
 */
function isSameAffinity(affinity: VolumeNodeAffinity | undefined, old: VolumeNodeAffinity): boolean {
  const renamed = old.required?.nodeSelectorTerms.map(
    (term, index): NodeSelectorTerm => ({
      ...term,
      matchExpressions: term.matchExpressions?.map((expression, i) => {
        const now = affinity?.required?.nodeSelectorTerms[index]?.matchExpressions?.[i]?.key;
        return NEW_KEYS[expression.key] === now && now !== undefined
          ? { ...expression, key: now }
          : expression;
      }),
    }),
  );
  return semanticEqual(affinity, renamed && { required: { nodeSelectorTerms: renamed } });
}

/** Validates a VolumeAttachment's inline volume, which may only have the fields that the driver needs. */
export function* validateInlineVolume(spec: PersistentVolumeSpec, path: string): Errors {
  const why = 'may not be specified in the context of inline volumes';
  if (spec.claimRef !== undefined) yield forbidden(`${path}.claimRef`, why);
  if (Object.keys(spec.capacity ?? {}).length > 0) yield forbidden(`${path}.capacity`, why);
  if (spec.csi === undefined)
    yield required(`${path}.csi`, 'has to be specified in the context of inline volumes');
  yield* validateModes(spec, path);
  const { persistentVolumeReclaimPolicy: policy, volumeMode: mode } = spec;
  if (policy && policy !== 'Retain')
    yield forbidden(
      `${path}.persistentVolumeReclaimPolicy`,
      'may only be Retain in the context of inline volumes',
    );
  if (spec.nodeAffinity !== undefined) yield forbidden(`${path}.nodeAffinity`, why);
  yield* validateSource(spec, '', path);
  if (spec.storageClassName) yield forbidden(`${path}.storageClassName`, why);
  if (mode !== undefined && mode !== 'Filesystem') {
    const onlyFiles = 'may not specify volumeMode other than Filesystem in the context of inline volumes';
    yield forbidden(`${path}.volumeMode`, onlyFiles);
  }
}
