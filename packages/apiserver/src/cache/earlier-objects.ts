/**
 * Converts the objects that earlier releases stored for Kubernetes 1.36. An object is converted each time it
 * is read from etcd, until its next write. That also covers what a reset or a restore brings back.
 */
import {
  getCondition,
  type HorizontalPodAutoscaler,
  type KubeObject,
  type ManagedFieldsEntry,
} from '@kubelab/api';
import { everyResource } from '@kubelab/api/server';
import type { KeyValue } from '../store/store.ts';
import { storedVersionOf } from '../versions/built-in.ts';

type Fields = Record<string, unknown>;

/** The API versions that have been removed, each with a version that has all of its kinds. */
export const SUCCESSORS: ReadonlyMap<string, string> = new Map([
  ['certificates.k8s.io/v1alpha1', 'certificates.k8s.io/v1'],
  ['networking.k8s.io/v1beta1', 'networking.k8s.io/v1'],
  ['resource.k8s.io/v1beta1', 'resource.k8s.io/v1'],
  ['scheduling.k8s.io/v1alpha2', 'scheduling.k8s.io/v1beta1'],
  ['storage.k8s.io/v1beta1', 'storage.k8s.io/v1'],
]);

/** The resources that have lost a version or a field, or that are now stored in another version. */
const CHANGED = new Set([
  'clustertrustbundles',
  'deviceclasses',
  'devicetaintrules',
  'horizontalpodautoscalers',
  'ipaddresses',
  'podcertificaterequests',
  'podgroups',
  'resourceclaims',
  'resourceclaimtemplates',
  'resourceslices',
  'servicecidrs',
  'storageversionmigrations',
  'volumeattributesclasses',
  'workloads',
]);

const REMOVED_VERSION = new RegExp(
  `"apiVersion":"(${[...SUCCESSORS.keys()].map((version) => RegExp.escape(version)).join('|')})"`,
);
const OLD_MAPPINGS = 'nodeAllocatableResourceMappings';

const storageVersions = new Map<string, string | undefined>();

/** A quick test of a stored JSON value. If it is true, `fromEarlierRelease` may change the object. */
export function mayBeFromEarlierRelease({ key, value }: KeyValue): boolean {
  const name = resourceOf(key);
  if (!CHANGED.has(name)) return false;

  const text = Buffer.from(value.buffer, value.byteOffset, value.length).toString('latin1');
  if (name === 'horizontalpodautoscalers')
    return text.includes('"minReplicas":0') && !text.includes('ScaledToZero');
  if (REMOVED_VERSION.test(text) || text.includes(`"${OLD_MAPPINGS}"`)) return true;

  const stored = storageVersions.getOrInsertComputed(name, () => {
    const resource = everyResource.find((each) => each.resource === name);
    return resource && storedVersionOf(resource).apiVersion;
  });
  return /"apiVersion":"(.*?)"/.exec(text)?.[1] !== stored;
}

/** Changes the object in place, so that it has a version and fields that still exist. */
export function fromEarlierRelease(key: string, object: KubeObject): KubeObject {
  if (!CHANGED.has(resourceOf(key))) return object;

  const { apiVersion = '', kind, metadata } = object;
  const { spec = {}, status = {} } = object as { spec?: Fields; status?: Fields };

  if (apiVersion === 'scheduling.k8s.io/v1alpha2') {
    for (const group of kind === 'PodGroup' ? [spec] : listOf(spec['podGroupTemplates'])) convertGroup(group);
    for (const condition of listOf(status['conditions']))
      if (condition['type'] === OLD_CONDITION) condition['type'] = NEW_CONDITION;
  }
  if (kind === 'ResourceSlice') listOf(spec['devices']).forEach(convertMappings);
  if (kind === 'HorizontalPodAutoscaler') markScaledToZero(object as HorizontalPodAutoscaler);

  // No release has stored objects in resource.k8s.io/v1beta1, so only managed fields can have that version.
  object.apiVersion = currentVersion(apiVersion);
  for (const owner of metadata.ownerReferences ?? []) owner.apiVersion = currentVersion(owner.apiVersion);
  if (metadata.managedFields) metadata.managedFields = convertManagers(metadata.managedFields);
  return object;
}

/** Returns the version whose protobuf messages can decode those of this version. */
export function protobufVersion(key: string, apiVersion: string): string {
  const hasSameFields = CHANGED.has(resourceOf(key)) && !/^(resource|scheduling)\./.test(apiVersion);
  return hasSameFields ? currentVersion(apiVersion) : apiVersion;
}

function resourceOf(key: string): string {
  return key.split('/', 3)[2] ?? '';
}

function currentVersion(apiVersion: string): string {
  return SUCCESSORS.get(apiVersion) ?? apiVersion;
}

function listOf(value: unknown): Fields[] {
  return Array.isArray(value) ? (value as Fields[]) : [];
}

const OLD_CONDITION = 'PodGroupScheduled';
const NEW_CONDITION = 'PodGroupInitiallyScheduled';

/** Converts a PodGroup's spec, or its template in a Workload. */
function convertGroup(group: Fields): void {
  const { disruptionMode, podGroupTemplateRef } = group;
  if (typeof disruptionMode === 'string')
    group['disruptionMode'] = disruptionMode === 'PodGroup' ? { all: {} } : { single: {} };

  const { workload } = (podGroupTemplateRef ?? {}) as { workload?: Fields };
  if (workload !== undefined)
    group['workloadRef'] = {
      workloadName: workload['workloadName'],
      templateName: workload['podGroupTemplateName'],
    };
}

function convertMappings(device: Fields): void {
  const mappings = device[OLD_MAPPINGS] as Record<string, Fields> | undefined;
  if (mappings === undefined) return;

  device['nodeAllocatableResources'] = Object.fromEntries(
    Object.entries(mappings).map(([name, { capacityKey, allocationMultiplier: factor = '1' }]) => [
      name,
      {
        mapping:
          capacityKey === undefined
            ? { deviceMultiplier: factor }
            : { capacityKey, capacityMultiplier: factor },
      },
    ]),
  );
}

/**
 * Earlier releases scaled to zero without the condition `ScaledToZero`. The controller would now take such a
 * workload for one that was scaled to zero by hand, and never scale it up.
 */
function markScaledToZero({ spec, status }: HorizontalPodAutoscaler): void {
  const active = getCondition(status?.conditions, 'ScalingActive');
  if (spec.minReplicas !== 0 || status === undefined || active === undefined) return;

  const isAtZero = !status.desiredReplicas && (!status.currentReplicas || status.lastScaleTime !== undefined);
  if (!isAtZero || active.reason === 'ScalingDisabled' || getCondition(status.conditions, 'ScaledToZero'))
    return;

  status.conditions?.push({
    type: 'ScaledToZero',
    status: 'True',
    reason: 'ScaledToZero',
    message: 'the HPA controller scaled the workload to zero',
    lastTransitionTime: status.lastScaleTime ?? active.lastTransitionTime,
  });
}

/**
 * Moves the managed fields of removed versions to their successors. A manager that has written through both
 * versions gets one entry. The fields that resource.k8s.io/v1beta1 nested differently are all inside atomic
 * lists, so their paths are the same.
 */
function convertManagers(entries: readonly ManagedFieldsEntry[]): ManagedFieldsEntry[] {
  const converted = new Map<string, ManagedFieldsEntry>();
  for (const entry of entries) {
    const { manager, operation, subresource } = entry;
    const apiVersion = currentVersion(entry.apiVersion ?? '');
    const own = (entry.fieldsV1 ?? {}) as Fields;
    const fields = entry.apiVersion === 'scheduling.k8s.io/v1alpha2' ? groupFields(own) : own;

    const name = JSON.stringify([manager, operation, subresource, apiVersion]);
    const earlier = (converted.get(name)?.fieldsV1 ?? {}) as Fields;
    converted.set(name, { ...entry, apiVersion, fieldsV1: union(earlier, fields) });
  }
  return [...converted.values()];
}

const RENAMED_FIELDS: Readonly<Record<string, string>> = {
  'f:podGroupTemplateName': 'f:templateName',
  [`k:{"type":"${OLD_CONDITION}"}`]: `k:{"type":"${NEW_CONDITION}"}`,
};

/** Renames the paths in a field set as `convertGroup` renames the fields. */
function groupFields(set: Fields): Fields {
  return Object.fromEntries(
    Object.entries(set as Record<string, Fields>).map(([name, below]) =>
      name === 'f:podGroupTemplateRef'
        ? ['f:workloadRef', groupFields((below['f:workload'] ?? {}) as Fields)]
        : [RENAMED_FIELDS[name] ?? name, groupFields(below)],
    ),
  );
}

function union(a: Fields, b: Fields): Fields {
  const both = { ...a };
  for (const [name, below] of Object.entries(b))
    both[name] = union((a[name] ?? {}) as Fields, below as Fields);
  return both;
}
