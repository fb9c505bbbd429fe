/**
 * Defaulting and validation for a PersistentVolumeClaim spec, which is also embedded in StatefulSets and
 * ephemeral volumes.
 */
import { forbidden, invalid, required } from '../../field-errors.ts';
import type { PersistentVolumeClaimSpec, TypedLocalObjectReference } from '../../generated/types.ts';
import { dnsLabel, dnsSubdomain, type Errors, optionalOneOf } from './checks.ts';
import { validateLabelSelector } from './labels.ts';
import { canonicalizeResources, fractionWarnings, positiveAmount } from './resources.ts';

export function defaultClaimSpec(spec: PersistentVolumeClaimSpec): void {
  spec.volumeMode ??= 'Filesystem';
  spec.resources ??= {};
  canonicalizeResources(spec.resources.limits);
  canonicalizeResources(spec.resources.requests);
}

const ACCESS_MODES = ['ReadOnlyMany', 'ReadWriteMany', 'ReadWriteOnce', 'ReadWriteOncePod'];
export const VOLUME_MODES = ['Block', 'Filesystem'];

export function* validateAccessModes(modes: readonly string[], path: string): Errors {
  for (const mode of modes) yield* optionalOneOf(path, mode, ACCESS_MODES);
  const known = new Set(modes.filter((mode) => ACCESS_MODES.includes(mode)));
  if (known.has('ReadWriteOncePod') && known.size > 1)
    yield forbidden(path, 'may not use ReadWriteOncePod with other access modes');
}

/**
 * Validates a PersistentVolumeClaim spec. The data source's API group is only checked if `isNew` is true,
 * because older versions accepted any value.
 */
export function* validateClaimSpec(spec: PersistentVolumeClaimSpec, path: string, isNew = true): Errors {
  const { accessModes = [], dataSource, dataSourceRef, volumeAttributesClassName } = spec;
  if (accessModes.length === 0) yield required(`${path}.accessModes`, 'at least 1 access mode is required');
  yield* validateLabelSelector(spec.selector, `${path}.selector`);
  yield* validateAccessModes(accessModes, `${path}.accessModes`);
  const storage = spec.resources?.requests?.['storage'];
  if (storage === undefined) yield required(`${path}.resources[storage]`);
  else yield* positiveAmount(storage, `${path}.resources[storage]`);
  if (spec.storageClassName) yield* dnsSubdomain(`${path}.storageClassName`, spec.storageClassName);
  yield* optionalOneOf(`${path}.volumeMode`, spec.volumeMode, VOLUME_MODES);
  if (dataSource !== undefined) yield* validateDataSource(dataSource, `${path}.dataSource`, isNew);
  if (dataSourceRef !== undefined) {
    yield* validateDataSource(dataSourceRef, `${path}.dataSourceRef`, isNew);
    const { namespace } = dataSourceRef;
    if (namespace) yield* dnsLabel(`${path}.dataSourceRef.namespace`, namespace);
    if (dataSource !== undefined && namespace) {
      const why = 'may not be specified when dataSourceRef.namespace is specified';
      yield invalid(path, `${path}.dataSource`, why);
    } else if (dataSource !== undefined && !isSameSource(dataSource, dataSourceRef))
      yield invalid(path, `${path}.dataSource`, 'must match dataSourceRef');
  }
  if (volumeAttributesClassName)
    yield* dnsSubdomain(`${path}.volumeAttributesClassName`, volumeAttributesClassName);
}

function isSameSource(one: TypedLocalObjectReference, other: TypedLocalObjectReference): boolean {
  return (['apiGroup', 'kind', 'name'] as const).every((field) => one[field] === other[field]);
}

function* validateDataSource(source: TypedLocalObjectReference, path: string, isNew: boolean): Errors {
  if (!source.name) yield required(`${path}.name`);
  if (!source.kind) yield required(`${path}.kind`);
  if (!source.apiGroup && source.kind !== 'PersistentVolumeClaim') {
    const why = "must be 'PersistentVolumeClaim' when referencing the default apiGroup";
    yield invalid(path, source.kind, why);
  }
  if (source.apiGroup && isNew) yield* dnsSubdomain(`${path}.apiGroup`, source.apiGroup);
}

export function* storageWarnings({ resources }: PersistentVolumeClaimSpec, path: string): Iterable<string> {
  yield* fractionWarnings(resources?.requests, ['storage'], `${path}.resources.requests`);
  yield* fractionWarnings(resources?.limits, ['storage'], `${path}.resources.limits`);
}
