import type {
  CSIDriver,
  CSINode,
  CSIStorageCapacity,
  StorageClass,
  VolumeAttachment,
  VolumeAttributesClass,
} from '../generated/types.ts';
import { ageOf } from '../kinds/shared/age.ts';
import { columns, NONE, type TablePrinter, UNSET } from '../kinds/shared/table.ts';

const IS_DEFAULT = 'storageclass.kubernetes.io/is-default-class';

export const storageClassPrinter: TablePrinter<StorageClass> = {
  columns: columns(
    'Name',
    'Provisioner',
    'ReclaimPolicy',
    'VolumeBindingMode',
    'AllowVolumeExpansion',
    'Age',
  ),
  cells: (storageClass, nowMs) => {
    const { name, annotations, creationTimestamp } = storageClass.metadata;
    return [
      annotations?.[IS_DEFAULT] === 'true' ? `${name} (default)` : name,
      storageClass.provisioner,
      storageClass.reclaimPolicy ?? 'Delete',
      storageClass.volumeBindingMode ?? 'Immediate',
      storageClass.allowVolumeExpansion ?? false,
      ageOf(creationTimestamp, nowMs),
    ];
  },
};

export const volumeAttachmentPrinter: TablePrinter<VolumeAttachment> = {
  columns: columns('Name', 'Attacher', 'PV', 'Node', 'Attached:boolean', 'Age'),
  cells: ({ metadata, spec, status }, nowMs) => [
    metadata.name,
    spec.attacher,
    spec.source.persistentVolumeName ?? '',
    spec.nodeName,
    status?.attached ?? false,
    ageOf(metadata.creationTimestamp, nowMs),
  ],
};

export const csiDriverPrinter: TablePrinter<CSIDriver> = {
  columns: columns(
    'Name',
    'AttachRequired:boolean',
    'PodInfoOnMount:boolean',
    'StorageCapacity:boolean',
    'TokenRequests',
    'RequiresRepublish:boolean',
    'Modes',
    'Age',
  ),
  cells: ({ metadata, spec }, nowMs) => [
    metadata.name,
    spec.attachRequired ?? true,
    spec.podInfoOnMount ?? false,
    spec.storageCapacity ?? false,
    (spec.tokenRequests ?? []).map(({ audience }) => audience).join(',') || UNSET,
    spec.requiresRepublish ?? false,
    (spec.volumeLifecycleModes ?? []).join(',') || NONE,
    ageOf(metadata.creationTimestamp, nowMs),
  ],
};

export const csiNodePrinter: TablePrinter<CSINode> = {
  columns: columns('Name', 'Drivers:integer', 'Age'),
  cells: ({ metadata, spec }, nowMs) => [
    metadata.name,
    (spec?.drivers ?? []).length,
    ageOf(metadata.creationTimestamp, nowMs),
  ],
};

export const csiStorageCapacityPrinter: TablePrinter<CSIStorageCapacity> = {
  columns: columns('Name', 'StorageClassName', 'Capacity'),
  cells: ({ metadata, storageClassName, capacity }) => [
    metadata.name,
    storageClassName,
    String(capacity ?? UNSET),
  ],
};

export const volumeAttributesClassPrinter: TablePrinter<VolumeAttributesClass> = {
  columns: columns('Name', 'DriverName', 'Age'),
  cells: ({ metadata, driverName }, nowMs) => [
    metadata.name,
    driverName,
    ageOf(metadata.creationTimestamp, nowMs),
  ],
};
