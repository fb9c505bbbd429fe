/**
 * Defaults and validation of the volume sources that pods and PersistentVolumes share. Most belong to in-tree
 * drivers that Kubernetes has removed, but their fields are still validated.
 */
import { isIP } from 'node:net';
import { invalid, notSupported, required, tooLong } from '../../field-errors.ts';
import type { PersistentVolumeSpec, SecretReference, Volume } from '../../generated/types.ts';
import { dns1123SubdomainErrors } from '../../names.ts';
import { because, dnsLabel, dnsSubdomain, type Errors, optionalOneOf, requiredAs } from './checks.ts';
import { noBacksteps } from './pod-template/file-paths.ts';

type AnySource = Volume | PersistentVolumeSpec;
type Source<Kind extends keyof (Volume | PersistentVolumeSpec)> = NonNullable<AnySource[Kind]>;

export interface SourceOwner {
  /** A PersistentVolume is cluster-scoped, so its Secret references include a namespace. */
  readonly isPersistent: boolean;
  readonly name: string;
}

/** Maps each volume source field to the function that validates it. */
export type SourceRules<Sources> = {
  readonly [Kind in keyof Sources]?: (
    source: NonNullable<Sources[Kind]>,
    path: string,
    owner: SourceOwner,
  ) => Errors;
};

export function validateSourceOf<Sources>(
  rules: SourceRules<Sources>,
  sources: Sources,
  kind: keyof Sources & string,
  { path, ...owner }: SourceOwner & { readonly path: string },
): Errors {
  const source = sources[kind];
  return source ? (rules[kind]?.(source, `${path}.${kind}`, owner) ?? []) : [];
}

/**
 * The sources of both pod volumes and PersistentVolumes, in the order in which upstream checks a
 * PersistentVolume.
 */
export const COMMON_SOURCES = {
  hostPath: validateHostPath,
  gcePersistentDisk: validateDisk('pdName'),
  awsElasticBlockStore: validateDisk('volumeID'),
  glusterfs: validateGlusterfs,
  flocker: validateFlocker,
  nfs: validateNfs,
  rbd: needs('monitors', 'image'),
  quobyte: validateQuobyte,
  cephfs: needs('monitors'),
  iscsi: validateIscsi,
  cinder: validateCinder,
  fc: validateFibreChannel,
  flexVolume: validateFlexVolume,
  azureFile: validateAzureFile,
  vsphereVolume: needs('volumePath'),
  photonPersistentDisk: needs('pdID'),
  portworxVolume: needs('volumeID'),
  azureDisk: validateAzureDisk,
  scaleIO: needs('gateway', 'system', 'volumeName'),
  storageos: validateStorageOs,
  csi: validateCsi,
};

type Fields<Name extends string> = Readonly<Partial<Record<Name, unknown>>>;

export function needs<Name extends string>(
  ...fields: readonly Name[]
): (source: Fields<Name>, path: string) => Errors {
  return function* (source, path) {
    for (const field of fields) if (isMissing(source[field])) yield required(`${path}.${field}`);
  };
}

function isMissing(value: unknown): boolean {
  return value === undefined || value === '' || (Array.isArray(value) && value.length === 0);
}

const BYTE_MAX = 255;

function* inByte(field: string, value: number | undefined, least = 0): Errors {
  if (value !== undefined && (value < 0 || value > BYTE_MAX))
    yield invalid(field, value, `must be between ${least} and ${BYTE_MAX}, inclusive`);
}

function validateDisk(id: 'volumeID' | 'pdName') {
  return function* (source: Fields<typeof id> & { partition?: number | undefined }, path: string): Errors {
    // Upstream uses the old field name of GCE disks in this path.
    const at = id === 'pdName' ? path.replace(/gcePersistentDisk$/, 'persistentDisk') : path;
    if (isMissing(source[id])) yield required(`${at}.${id}`);
    yield* inByte(`${at}.partition`, source.partition, 1);
  };
}

const HOST_PATH_TYPES = [
  '',
  'BlockDevice',
  'CharDevice',
  'Directory',
  'DirectoryOrCreate',
  'File',
  'FileOrCreate',
  'Socket',
];

function* validateHostPath({ path: file, type = '' }: Source<'hostPath'>, path: string): Errors {
  if (!file) {
    yield required(`${path}.path`);
    return;
  }
  yield* noBacksteps(file, `${path}.path`);
  if (!HOST_PATH_TYPES.includes(type)) yield notSupported(`${path}.type`, type, HOST_PATH_TYPES);
}

function* validateNfs({ server, path: file }: Source<'nfs'>, path: string): Errors {
  if (!server) yield required(`${path}.server`);
  if (!file) yield required(`${path}.path`);
  if (!file.startsWith('/')) yield invalid(`${path}.path`, file, 'must be an absolute path');
}

const ISCSI_NAMES: Readonly<Record<string, RegExp>> = {
  iqn: /iqn\.\d{4}-\d{2}\.([A-Za-z0-9.-]+)(:[^,;*&$|\s]+)$/,
  eui: /^eui.[A-Za-z0-9]{16}$/,
  naa: /^naa.[A-Za-z0-9]{32}$/,
};
const PORTAL_CHARACTERS_MAX = 64;

function* validateIscsi(source: Source<'iscsi'>, path: string, owner: SourceOwner): Errors {
  const { targetPortal, iqn, initiatorName, secretRef } = source;
  if (!targetPortal) yield required(`${path}.targetPortal`);
  const isLong = `${owner.name}:${targetPortal}`.length > PORTAL_CHARACTERS_MAX;
  if (initiatorName !== undefined && isLong) {
    const why =
      'Total length of <volume name>:<iscsi.targetPortal> must be under ' +
      `${PORTAL_CHARACTERS_MAX} characters if iscsi.initiatorName is specified.`;
    if (owner.isPersistent) yield invalid(`${path}.targetportal`, targetPortal, why);
    else yield invalid(path.replace(/iscsi$/, 'name'), owner.name, why);
  }
  if (!iqn) yield required(`${path}.iqn`);
  else yield* iscsiName(`${path}.iqn`, iqn, owner);
  yield* inByte(`${path}.lun`, source.lun);
  const needsSecret = source.chapAuthDiscovery === true || source.chapAuthSession === true;
  if (needsSecret && secretRef === undefined) yield required(`${path}.secretRef`);
  if (owner.isPersistent && secretRef !== undefined && !secretRef.name)
    yield required(`${path}.secretRef.name`);
  if (initiatorName !== undefined) yield* iscsiName(`${path}.initiatorname`, initiatorName, owner);
}

function* iscsiName(field: string, name: string, { isPersistent }: SourceOwner): Errors {
  const format = ISCSI_NAMES[name.slice(0, 3)];
  if (format?.test(name) === true) return;
  const isUnknown = format === undefined && !isPersistent;
  yield invalid(field, name, `must be valid format${isUnknown ? ' starting with iqn, eui, or naa' : ''}`);
}

function* validateFibreChannel({ targetWWNs = [], wwids = [], lun }: Source<'fc'>, path: string): Errors {
  if (targetWWNs.length === 0 && wwids.length === 0)
    yield required(`${path}.targetWWNs`, 'must specify either targetWWNs or wwids, but not both');
  if (targetWWNs.length > 0 && wwids.length > 0) {
    const why = 'targetWWNs and wwids can not be specified simultaneously';
    yield invalid(`${path}.targetWWNs`, targetWWNs, why);
  }
  if (targetWWNs.length === 0) return;
  if (lun === undefined) yield required(`${path}.lun`, 'lun is required if targetWWNs is specified');
  yield* inByte(`${path}.lun`, lun);
}

function* validateFlexVolume({ driver, options = {} }: Source<'flexVolume'>, path: string): Errors {
  if (!driver) yield required(`${path}.driver`);
  for (const key of Object.keys(options)) {
    const domain = `.${(key.split('/', 1)[0] ?? '').toLowerCase()}`;
    if (domain.endsWith('.kubernetes.io') || domain.endsWith('.k8s.io'))
      yield invalid(`${path}.options[${key}]`, key, 'kubernetes.io and k8s.io namespaces are reserved');
  }
}

const CACHING_MODES = ['None', 'ReadOnly', 'ReadWrite'];
const DISK_KINDS = ['Dedicated', 'Managed', 'Shared'];
const MANAGED_URI =
  '/subscriptions/{sub-id}/resourcegroups/{group-name}/providers/microsoft.compute/disks/{disk-id}';
const BLOB_URI = 'https://{account-name}.blob.core.windows.net/{container-name}/{disk-name}.vhd';

function* validateAzureDisk(source: Source<'azureDisk'>, path: string): Errors {
  const { diskName, diskURI, cachingMode, kind } = source;
  if (!diskName) yield required(`${path}.diskName`);
  if (!diskURI) yield required(`${path}.diskURI`);
  yield* optionalOneOf(`${path}.cachingMode`, cachingMode, CACHING_MODES);
  if (kind === undefined) return;
  if (!DISK_KINDS.includes(kind)) yield notSupported(`${path}.kind`, kind, DISK_KINDS);
  const [start, example] =
    kind === 'Managed' ? (['/subscriptions/', MANAGED_URI] as const) : (['https://', BLOB_URI] as const);
  if (!diskURI.startsWith(start)) yield notSupported(`${path}.diskURI`, diskURI, [example]);
}

function* validateAzureFile(source: Source<'azureFile'>, path: string): Errors {
  if (!source.secretName) yield required(`${path}.secretName`);
  if (!source.shareName) yield required(`${path}.shareName`);
  if ('secretNamespace' in source && source.secretNamespace === '') yield required(`${path}.secretNamespace`);
}

function* validateCinder(
  { volumeID, secretRef }: Source<'cinder'>,
  path: string,
  owner: SourceOwner,
): Errors {
  if (!volumeID) yield required(`${path}.volumeID`);
  if (secretRef !== undefined) yield* validateSecretRef(secretRef, `${path}.secretRef`, owner);
}

function* validateSecretRef(ref: SecretReference, path: string, { isPersistent }: SourceOwner): Errors {
  if (!ref.name) yield required(`${path}.name`);
  if (isPersistent && !ref.namespace) yield required(`${path}.namespace`);
}

function* validateGlusterfs(source: Source<'glusterfs'>, path: string): Errors {
  if (!source.endpoints) yield required(`${path}.endpoints`);
  if (!source.path) yield required(`${path}.path`);
  const namespace = 'endpointsNamespace' in source ? source.endpointsNamespace : undefined;
  if (namespace === undefined) return;
  const at = `${path}.endpointsNamespace`;
  if (namespace === '')
    yield invalid(at, namespace, 'if the endpointnamespace is set, it must be a valid namespace name');
  else yield* dnsLabel(at, namespace);
}

const REGISTRY = 'must be a host:port pair or multiple pairs separated by commas';
const TENANT_CHARACTERS_MAX = 64;

function* validateQuobyte({ registry, tenant = '', volume }: Source<'quobyte'>, path: string): Errors {
  if (!registry) yield required(`${path}.registry`, REGISTRY);
  else if (tenant.length > TENANT_CHARACTERS_MAX) {
    const why = `must be a UUID and may not exceed a length of ${TENANT_CHARACTERS_MAX} characters`;
    yield required(`${path}.tenant`, why);
  } else
    for (const pair of registry.split(','))
      if (!isHostAndPort(pair)) yield invalid(`${path}.registry`, registry, REGISTRY);
  if (!volume) yield required(`${path}.volume`);
}

function isHostAndPort(text: string): boolean {
  const [, inner] = /^\[(.+)\]:[^:]*$/.exec(text) ?? [];
  return inner === undefined ? /^[^:[\]]*:[^:[\]]*$/.test(text) : isIP(inner) === 6;
}

function* validateFlocker({ datasetName = '', datasetUUID = '' }: Source<'flocker'>, path: string): Errors {
  if (datasetName === '' && datasetUUID === '')
    yield required(path, 'one of datasetName and datasetUUID is required');
  if (datasetName !== '' && datasetUUID !== '')
    yield invalid(path, 'resource', 'datasetName and datasetUUID can not be specified simultaneously');
  if (datasetName.includes('/')) yield invalid(`${path}.datasetName`, datasetName, "must not contain '/'");
}

function* validateStorageOs(source: Source<'storageos'>, path: string, owner: SourceOwner): Errors {
  yield* requiredAs(dnsLabel, `${path}.volumeName`, source.volumeName);
  if (source.volumeNamespace) yield* dnsLabel(`${path}.volumeNamespace`, source.volumeNamespace);
  if (source.secretRef !== undefined) yield* validateSecretRef(source.secretRef, `${path}.secretRef`, owner);
}

const DRIVER_NAME_MAX = 63;

export function* validateCsiDriverName(name: string | undefined, path: string): Errors {
  if (!name) {
    yield required(path);
    return;
  }
  if (name.length > DRIVER_NAME_MAX) yield tooLong(path, DRIVER_NAME_MAX);
  yield* because(path, name, dns1123SubdomainErrors(name.toLowerCase()));
}

const PERSISTENT_SECRETS = [
  'controllerPublishSecretRef',
  'controllerExpandSecretRef',
  'nodePublishSecretRef',
  'nodeExpandSecretRef',
] as const;

/**
 * Validates a CSI volume source. A PersistentVolume references an existing volume and so needs a
 * `volumeHandle`, whereas an inline volume is created for its pod.
 */
function* validateCsi(source: Source<'csi'>, path: string, owner: SourceOwner): Errors {
  yield* validateCsiDriverName(source.driver, `${path}.driver`);
  if (!owner.isPersistent) {
    const secret = source.nodePublishSecretRef;
    if (secret === undefined) return;
    if (!secret.name) yield required(`${path}.nodePublishSecretRef.name`);
    else yield* dnsSubdomain(`${path}.name`, secret.name);
    return;
  }
  const persistent = source as NonNullable<PersistentVolumeSpec['csi']>;
  if (!persistent.volumeHandle) yield required(`${path}.volumeHandle`);
  for (const field of PERSISTENT_SECRETS) {
    const secret = persistent[field];
    if (secret === undefined) continue;
    yield* requiredAs(dnsSubdomain, `${path}.${field}.name`, secret.name);
    yield* requiredAs(dnsLabel, `${path}.${field}.namespace`, secret.namespace);
  }
}

export function defaultDriverSources({
  azureDisk,
  iscsi,
  rbd,
  scaleIO,
}: Volume | PersistentVolumeSpec): void {
  if (iscsi !== undefined) iscsi.iscsiInterface ||= 'default';
  if (rbd !== undefined) {
    rbd.pool ||= 'rbd';
    rbd.user ||= 'admin';
    rbd.keyring ||= '/etc/ceph/keyring';
  }
  if (azureDisk !== undefined) {
    azureDisk.cachingMode ??= 'ReadWrite';
    azureDisk.kind ??= 'Shared';
    azureDisk.fsType ??= 'ext4';
    azureDisk.readOnly ??= false;
  }
  if (scaleIO !== undefined) {
    scaleIO.storageMode ||= 'ThinProvisioned';
    scaleIO.fsType ||= 'xfs';
  }
}
