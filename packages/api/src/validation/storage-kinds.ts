/** Validates the objects of storage drivers and their controllers, and volume attributes classes. */
import { duplicate, forbidden, invalid, required, tooLong } from '../field-errors.ts';
import type {
  CSIDriver,
  CSINode,
  CSIStorageCapacity,
  StorageVersionMigration,
  VolumeAttachment,
} from '../generated/types.ts';
import { validateInlineVolume } from '../kinds/core/persistent-volume/validation.ts';
import {
  dnsSubdomain,
  type Errors,
  immutable,
  nonNegative,
  optionalOneOf,
  qualifiedName,
  tokenSeconds,
} from '../kinds/shared/checks.ts';
import { validateLabelSelector } from '../kinds/shared/labels.ts';
import { validateAmount } from '../kinds/shared/resources.ts';
import { validateCsiDriverName } from '../kinds/shared/volume-sources.ts';

const FS_GROUP_POLICIES = ['File', 'None', 'ReadWriteOnceWithFSType'];
const LIFECYCLE_MODES = ['Persistent', 'Ephemeral'];
const NODE_ID_MAX = 256;
const METADATA_BYTES_MAX = 256 * 1024;
const ERROR_BYTES_MAX = 1024;

export function* validateCsiDriver({ spec }: CSIDriver, old?: CSIDriver): Errors {
  yield* optionalOneOf('spec.fsGroupPolicy', spec.fsGroupPolicy, FS_GROUP_POLICIES);
  yield* validateTokenRequests(spec.tokenRequests ?? []);
  for (const mode of spec.volumeLifecycleModes ?? [])
    yield* optionalOneOf('spec.volumeLifecycleModes', mode, LIFECYCLE_MODES);
  if (old === undefined) return;
  // Upstream misspells the field here.
  yield* immutable('spec.attachedRequired', spec.attachRequired, old.spec.attachRequired);
  yield* immutable('spec.volumeLifecycleModes', spec.volumeLifecycleModes, old.spec.volumeLifecycleModes);
}

function* validateTokenRequests(requests: NonNullable<CSIDriver['spec']['tokenRequests']>): Errors {
  const audiences = new Set<string>();
  for (const [index, { audience = '', expirationSeconds: seconds }] of requests.entries()) {
    const at = `spec.tokenRequests[${index}]`;
    if (audiences.has(audience)) {
      yield duplicate(`${at}.audience`, audience);
      continue;
    }
    audiences.add(audience);
    if (seconds !== undefined) yield* tokenSeconds(`${at}.expirationSeconds`, seconds);
  }
}

export function* validateCsiNode({ spec }: CSINode, old?: CSINode): Errors {
  const names = new Set<string>();
  for (const [index, driver] of spec.drivers.entries()) {
    const at = `spec.drivers[${index}]`;
    const { name, nodeID, topologyKeys = [] } = driver;
    yield* validateCsiDriverName(name, `${at}.name`);
    if (nodeID === '') yield required(`${at}.nodeID`);
    if (nodeID.length > NODE_ID_MAX)
      yield invalid(`${at}.nodeID`, nodeID, `must be ${NODE_ID_MAX} characters or less`);
    yield* nonNegative(`${at}.allocatable.count`, driver.allocatable?.count);
    if (names.has(name)) yield duplicate(`${at}.name`, name);
    names.add(name);
    for (const [i, key] of topologyKeys.entries()) {
      if (key === '') yield required(at);
      if (topologyKeys.indexOf(key) < i) yield duplicate(at, key);
      yield* qualifiedName(at, key);
    }
  }
  for (const before of old?.spec.drivers ?? [])
    for (const driver of spec.drivers)
      if (driver.name === before.name) yield* immutable('CSINodeDriver', driver, before);
}

export function* validateCsiStorageCapacity(capacity: CSIStorageCapacity, old?: CSIStorageCapacity): Errors {
  if (old !== undefined) {
    yield* immutable('nodeTopology', capacity.nodeTopology, old.nodeTopology);
    yield* immutable('storageClassName', capacity.storageClassName, old.storageClassName);
    return;
  }
  yield* validateLabelSelector(capacity.nodeTopology, 'nodeTopology');
  yield* dnsSubdomain('storageClassName', capacity.storageClassName);
  if (capacity.capacity !== undefined) yield* validateAmount('storage', capacity.capacity, 'capacity');
}

export function* validateVolumeAttachment(attachment: VolumeAttachment, old?: VolumeAttachment): Errors {
  const { spec, status } = attachment;
  if (!spec.attacher) yield required('spec.attacher');
  yield* validateAttached(spec.source, 'spec.source');
  yield* dnsSubdomain('spec.nodeName', spec.nodeName);
  const metadata = Object.entries(status?.attachmentMetadata ?? {}).flat();
  if (Buffer.byteLength(metadata.join('')) > METADATA_BYTES_MAX)
    yield tooLong('status.attachmentMetadata', METADATA_BYTES_MAX);
  for (const field of ['attachError', 'detachError'] as const)
    if (Buffer.byteLength(status?.[field]?.message ?? '') > ERROR_BYTES_MAX)
      // Upstream names the limit of the metadata here.
      yield tooLong(`status.${field}.message`, METADATA_BYTES_MAX);
  if (old !== undefined) {
    yield* immutable('spec', spec, old.spec);
    return;
  }
  yield* validateCsiDriverName(spec.attacher, 'spec.attacher');
  const { persistentVolumeName: name } = spec.source;
  if (name !== undefined) yield* dnsSubdomain('spec.source.persistentVolumeName', name);
}

function* validateAttached(source: VolumeAttachment['spec']['source'], path: string): Errors {
  const { persistentVolumeName: name, inlineVolumeSpec: inline } = source;
  const why = 'must specify exactly one of inlineVolumeSpec and persistentVolumeName';
  if (name !== undefined && inline !== undefined) yield forbidden(path, why);
  else if (inline !== undefined) yield* validateInlineVolume(inline, `${path}.inlineVolumeSpec`);
  else if (name === undefined) yield required(path, why);
  else if (name === '')
    yield required(`${path}.persistentVolumeName`, 'must specify non empty persistentVolumeName');
}

export function* validateStorageVersionMigration(
  { spec }: StorageVersionMigration,
  old?: StorageVersionMigration,
): Errors {
  if (!spec.resource?.resource) yield required('spec.resource.resource', 'resource is required');
  if (old === undefined) return;
  yield* immutable('group', spec.resource.group, old.spec.resource.group);
  yield* immutable('resource', spec.resource.resource, old.spec.resource.resource);
}
