/**
 * Validates a pod's volumes. Each needs a valid name and exactly one source. The checks for source types that
 * only pods can use, and not PersistentVolumes, are also here.
 */
import {
  duplicate,
  type FieldError,
  forbidden,
  invalid,
  ratcheted,
  required,
  validateEach,
  withPaths,
} from '../../../field-errors.ts';
import type {
  DownwardAPIVolumeFile,
  KeyToPath,
  ProjectedVolumeSource,
  ServiceAccountTokenProjection,
  Volume,
} from '../../../generated/types.ts';
import { dns1123SubdomainErrors } from '../../../names.ts';
import { compareQuantities, isQuantity } from '../../../quantity.ts';
import { dnsLabel, type Errors, NONE, oneOf, requiredAs, tokenSeconds, userId } from '../checks.ts';
import { validateClaimSpec } from '../claim-spec.ts';
import { validateAnnotations, validateLabels } from '../labels.ts';
import { COMMON_SOURCES, needs, type SourceRules, validateSourceOf } from '../volume-sources.ts';
import { FILE_FIELDS, validateFieldRef, validateResourceRef } from './env.ts';
import { descendingPath, unreservedPath } from './file-paths.ts';
import { validatePodCertificateSource, validateTrustBundleSource } from './projected-certificates.ts';

const MODE_MAX = 0o777;
/** A directory may also have the sticky bit. */
const DIRECTORY_MODE_MAX = 0o1777;
const PULL_POLICIES = ['Always', 'IfNotPresent', 'Never'];

/** The order matters: if a volume has several sources, the first one is used. */
const SOURCES: SourceRules<Volume> = {
  emptyDir: validateEmptyDir,
  hostPath: COMMON_SOURCES.hostPath,
  gitRepo: validateGitRepo,
  gcePersistentDisk: COMMON_SOURCES.gcePersistentDisk,
  awsElasticBlockStore: COMMON_SOURCES.awsElasticBlockStore,
  secret: validateSecret,
  nfs: COMMON_SOURCES.nfs,
  iscsi: COMMON_SOURCES.iscsi,
  glusterfs: COMMON_SOURCES.glusterfs,
  flocker: COMMON_SOURCES.flocker,
  persistentVolumeClaim: needs('claimName'),
  rbd: COMMON_SOURCES.rbd,
  cinder: COMMON_SOURCES.cinder,
  cephfs: COMMON_SOURCES.cephfs,
  quobyte: COMMON_SOURCES.quobyte,
  downwardAPI: validateDownward,
  fc: COMMON_SOURCES.fc,
  flexVolume: COMMON_SOURCES.flexVolume,
  configMap: validateConfigMap,
  azureFile: COMMON_SOURCES.azureFile,
  vsphereVolume: COMMON_SOURCES.vsphereVolume,
  photonPersistentDisk: COMMON_SOURCES.photonPersistentDisk,
  portworxVolume: COMMON_SOURCES.portworxVolume,
  azureDisk: COMMON_SOURCES.azureDisk,
  storageos: COMMON_SOURCES.storageos,
  projected: validateProjected,
  scaleIO: COMMON_SOURCES.scaleIO,
  csi: COMMON_SOURCES.csi,
  ephemeral: validateEphemeral,
  image: validateImage,
};
const SOURCE_NAMES = Object.keys(SOURCES);

/**
 * Validates a pod's volumes and returns the valid ones. Containers may only mount those. `podName` is used to
 * derive the claim names of ephemeral volumes, and is undefined for templates.
 */
export function* validateVolumes(
  volumes: readonly Volume[],
  path: string,
  podName?: string,
): Generator<FieldError, Map<string, Volume>> {
  const valid = new Map<string, Volume>();
  const isCreated = (claim: string) =>
    podName !== undefined &&
    volumes.some(({ ephemeral, name }) => ephemeral !== undefined && claim === `${podName}-${name}`);
  for (const [volume, at] of withPaths(volumes, path)) {
    const errors = [
      ...validateSource(volume, at, podName),
      ...validateName(volume.name, valid, `${at}.name`),
    ];
    yield* errors;
    // A feature gate may allow what these errors reject.
    if (errors.every(({ gate, isRatcheted }) => gate && isRatcheted)) valid.set(volume.name, volume);
    const claim = volume.persistentVolumeClaim?.claimName;
    if (claim === undefined || !isCreated(claim)) continue;
    const why = 'must not reference a PVC that gets created for an ephemeral volume';
    yield invalid(`${at}.persistentVolumeClaim.claimName`, claim, why);
  }
  return valid;
}

function* validateName(name: string, taken: ReadonlyMap<string, Volume>, path: string): Errors {
  yield* requiredAs(dnsLabel, path, name);
  if (taken.has(name)) yield duplicate(path, name);
}

function* validateSource(volume: Volume, path: string, podName: string | undefined): Errors {
  const given = (Object.keys(volume) as (keyof Volume)[]).filter(
    (field) => field !== 'name' && volume[field] !== undefined,
  );
  if (given.length > 1) given.sort((a, b) => SOURCE_NAMES.indexOf(a) - SOURCE_NAMES.indexOf(b));
  const [first, ...more] = given;
  if (first === undefined) {
    yield required(path, 'must specify a volume type');
    return;
  }
  yield* validateSourceOf(SOURCES, volume, first, { path, isPersistent: false, name: volume.name });
  for (const kind of more) yield forbidden(`${path}.${kind}`, 'may not specify more than 1 volume type');
  if (volume.ephemeral === undefined || !podName || !volume.name) return;
  const claim = `${podName}-${volume.name}`;
  for (const why of dns1123SubdomainErrors(claim))
    yield invalid(`${path}.name`, volume.name, `PVC name ${JSON.stringify(claim)}: ${why}`);
}

type Source<Kind extends keyof Volume> = NonNullable<Volume[Kind]>;

function* validateEmptyDir({ sizeLimit, mode }: Source<'emptyDir'>, path: string): Errors {
  if (isQuantity(sizeLimit) && compareQuantities(sizeLimit, 0) < 0)
    yield forbidden(`${path}.sizeLimit`, 'SizeLimit field must be a valid resource quantity');
  yield* validateMode(mode, `${path}.mode`, DIRECTORY_MODE_MAX);
}

function* validateGitRepo({ repository, directory = '' }: Source<'gitRepo'>, path: string): Errors {
  if (!repository) yield required(`${path}.repository`);
  yield* descendingPath(directory, `${path}.directory`);
}

function* validateSecret(source: Source<'secret'>, path: string): Errors {
  if (!source.secretName) yield required(`${path}.secretName`);
  yield* validateFileDefaults(source, path);
  yield* validateEach(source.items, `${path}.items`, validateItem);
}

function* validateConfigMap(source: Source<'configMap'>, path: string): Errors {
  if (!source.name) yield required(`${path}.name`);
  yield* validateFileDefaults(source, path);
  yield* validateEach(source.items, `${path}.items`, validateItem);
}

function* validateDownward(source: Source<'downwardAPI'>, path: string): Errors {
  yield* validateFileDefaults(source, path);
  for (const item of source.items ?? []) yield* validateDownwardFile(item, path);
}

function* validateImage({ reference, pullPolicy }: Source<'image'>, path: string): Errors {
  if (!reference) yield* ratcheted([required(`${path}.reference`)]);
  yield* oneOf(`${path}.pullPolicy`, pullPolicy, PULL_POLICIES);
}

/** Metadata fields that a claim template cannot set. */
const FIXED_META = [
  'name',
  'generateName',
  'namespace',
  'selfLink',
  'uid',
  'resourceVersion',
  'generation',
  'creationTimestamp',
  'deletionTimestamp',
  'deletionGracePeriodSeconds',
  'ownerReferences',
  'finalizers',
  'managedFields',
] as const;

function* validateEphemeral({ volumeClaimTemplate: template }: Source<'ephemeral'>, path: string): Errors {
  const at = `${path}.volumeClaimTemplate`;
  if (template === undefined) {
    yield required(at);
    return;
  }
  const { metadata = {}, spec } = template;
  yield* validateAnnotations(metadata.annotations, `${at}.metadata.annotations`);
  yield* validateLabels(metadata.labels, `${at}.metadata.labels`);
  for (const field of FIXED_META) {
    const value = (metadata as Record<string, unknown>)[field];
    if (value && !(Array.isArray(value) && value.length === 0))
      yield forbidden(`${at}.metadata.${field}`, 'cannot be set');
  }
  yield* validateClaimSpec(spec ?? {}, `${at}.spec`);
}

function* validateMode(mode: number | undefined, path: string, modeMax = MODE_MAX): Errors {
  if (mode !== undefined && (mode < 0 || mode > modeMax))
    yield invalid(
      path,
      mode,
      `must be a number between 0 and 0${modeMax.toString(8)} (octal), both inclusive`,
    );
}

type FileDefaults = Pick<ProjectedVolumeSource, 'defaultMode' | 'defaultUser'>;

function* validateFileDefaults({ defaultMode, defaultUser }: FileDefaults, path: string): Errors {
  yield* validateMode(defaultMode, `${path}.defaultMode`);
  yield* userId(`${path}.defaultUser`, defaultUser);
}

function* validateItem({ key, path: file, mode, user }: KeyToPath, path: string): Errors {
  if (!key) yield required(`${path}.key`);
  if (file === '') yield required(`${path}.path`);
  else yield* unreservedPath(file, `${path}.path`);
  yield* validateMode(mode, `${path}.mode`);
  yield* userId(`${path}.user`, user);
}

function* validateDownwardFile(item: DownwardAPIVolumeFile, path: string): Errors {
  const { path: file, fieldRef, resourceFieldRef } = item;
  if (file === '') yield required(`${path}.path`);
  else yield* unreservedPath(file, `${path}.path`);
  if (fieldRef !== undefined) {
    yield* validateFieldRef(fieldRef, FILE_FIELDS, `${path}.fieldRef`);
    if (resourceFieldRef !== undefined)
      yield invalid(path, 'resource', 'fieldRef and resourceFieldRef can not be specified simultaneously');
  } else if (resourceFieldRef !== undefined)
    yield* validateResourceRef(resourceFieldRef, `${path}.resourceFieldRef`, true);
  else yield required(path, 'one of fieldRef and resourceFieldRef is required');
  yield* validateMode(item.mode, `${path}.mode`);
  yield* userId(`${path}.user`, item.user);
}

/**
 * Validates a projected volume. All sources are written to one directory, so their file paths must be unique.
 */
function* validateProjected(volume: ProjectedVolumeSource, path: string): Errors {
  yield* validateFileDefaults(volume, path);
  const taken = new Set<string>();
  const distinct = (file: string | undefined, named = file): Errors => {
    if (!file) return NONE;
    if (taken.has(file)) return [invalid(path, named ?? '', 'conflicting duplicate paths')];
    taken.add(file);
    return NONE;
  };
  for (const [projection, at] of withPaths(volume.sources, `${path}.sources`)) {
    const { secret, configMap, downwardAPI, serviceAccountToken, clusterTrustBundle, podCertificate } =
      projection;
    for (const kind of ['secret', 'configMap'] as const) {
      const source = kind === 'secret' ? secret : configMap;
      if (source === undefined) continue;
      if (!source.name) yield required(`${at}.${kind}.name`);
      for (const [i, item] of (source.items ?? []).entries()) {
        yield* validateItem(item, `${at}.${kind}.items[${i}]`);
        yield* distinct(item.path, source.name);
      }
    }
    for (const item of downwardAPI?.items ?? []) {
      yield* validateDownwardFile(item, `${at}.downwardAPI`);
      yield* distinct(item.path);
    }
    if (serviceAccountToken !== undefined)
      yield* validateToken(serviceAccountToken, `${at}.serviceAccountToken`, path);
    if (clusterTrustBundle !== undefined) {
      yield* validateTrustBundleSource(clusterTrustBundle, `${at}.clusterTrustBundle`);
      yield* distinct(clusterTrustBundle.path);
    }
    if (podCertificate !== undefined) {
      yield* validatePodCertificateSource(podCertificate, `${at}.podCertificate`);
      const { credentialBundlePath, keyPath, certificateChainPath } = podCertificate;
      for (const file of [credentialBundlePath, keyPath, certificateChainPath]) yield* distinct(file);
    }
    if (Object.keys(projection).length > 1 && Object.values(projection).filter(Boolean).length > 1)
      yield forbidden(at, 'may not specify more than 1 volume type per source');
  }
}

function* validateToken(token: ServiceAccountTokenProjection, path: string, volume: string): Errors {
  const { expirationSeconds = 0, path: file } = token;
  yield* tokenSeconds(`${path}.expirationSeconds`, expirationSeconds);
  if (!file) yield required(`${volume}.path`);
  else yield* unreservedPath(file, `${volume}.path`);
  yield* userId(`${path}.user`, token.user);
}
