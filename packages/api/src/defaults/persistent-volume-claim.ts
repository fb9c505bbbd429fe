import type { PersistentVolumeClaim, PersistentVolumeClaimSpec } from '../generated/types.ts';
import { canonicalizeResources } from '../kinds/shared/resources.ts';
import type { NewObject } from '../meta.ts';

export function defaultClaimSpec(spec: PersistentVolumeClaimSpec): void {
  spec.volumeMode ??= 'Filesystem';
  spec.resources ??= {};
  canonicalizeResources(spec.resources.limits);
  canonicalizeResources(spec.resources.requests);
  // Both fields name the same source, but the older one supports fewer kinds.
  if (spec.dataSource !== undefined) spec.dataSourceRef ??= { ...spec.dataSource };
  else if (spec.dataSourceRef !== undefined && !spec.dataSourceRef.namespace)
    spec.dataSource = { ...spec.dataSourceRef };
}

export function defaultPersistentVolumeClaim(
  claim: PersistentVolumeClaim | NewObject<PersistentVolumeClaim>,
): void {
  claim.spec ??= {};
  defaultClaimSpec(claim.spec);
  claim.status ??= {};
  claim.status.phase ||= 'Pending';
}

const DATA_SOURCES = new Set(['/PersistentVolumeClaim', 'snapshot.storage.k8s.io/VolumeSnapshot']);

/** Outside of templates, a `dataSource` of a kind that only `dataSourceRef` supports is dropped without an error. */
export function defaultStandaloneClaim(claim: PersistentVolumeClaim): void {
  const { dataSource, dataSourceRef } = claim.spec ?? {};
  const isAlone = dataSource !== undefined && dataSourceRef === undefined;
  if (isAlone && !DATA_SOURCES.has(`${dataSource.apiGroup ?? ''}/${dataSource.kind}`))
    delete claim.spec.dataSource;
  defaultPersistentVolumeClaim(claim);
}
