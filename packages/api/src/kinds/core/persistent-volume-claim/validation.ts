import { forbidden, notSupported, required } from '../../../field-errors.ts';
import type { PersistentVolumeClaim } from '../../../generated/types.ts';
import { semanticEqual } from '../../../helpers/semantic-equal.ts';
import { STORAGE_CLASS_ANNOTATION } from '../../../helpers/storage-class.ts';
import { qualifiedNameErrors } from '../../../names.ts';
import { compareQuantities, isQuantity } from '../../../quantity.ts';
import { because, type Errors, immutable } from '../../shared/checks.ts';
import { validateClaimSpec } from '../../shared/claim-spec.ts';
import { notBelowZero } from '../../shared/resources.ts';

export function* validatePersistentVolumeClaim(
  claim: PersistentVolumeClaim,
  old?: PersistentVolumeClaim,
): Errors {
  const { spec } = claim;
  const before = old?.spec;
  const hadGroup =
    before?.dataSource?.apiGroup !== undefined || before?.dataSourceRef?.apiGroup !== undefined;
  yield* validateClaimSpec(spec, 'spec', !hadGroup);
  if (old === undefined || before === undefined) return;
  if (!takesClassFromAnnotation(claim, old)) {
    const [now = '', was = ''] = [claim, old].map(
      ({ metadata }) => metadata.annotations?.[STORAGE_CLASS_ANNOTATION],
    );
    yield* immutable(`metadata.annotations.${STORAGE_CLASS_ANNOTATION}`, now, was);
  }
  if (!isUnchanged(claim, old)) {
    const why =
      'spec is immutable after creation except resources.requests and volumeAttributesClassName for bound claims';
    yield forbidden('spec', why);
  }
  yield* validateGrowth(claim, old);
  yield* immutable('volumeMode', spec.volumeMode, before.volumeMode);
  const attributes = spec.volumeAttributesClassName;
  const isInUse = old.status?.currentVolumeAttributesClassName !== undefined;
  if (isInUse && !attributes && attributes !== before.volumeAttributesClassName) {
    const to = attributes === undefined ? 'nil' : 'empty string';
    const why = `update to ${to} is forbidden when status.currentVolumeAttributesClassName is not nil`;
    yield forbidden('spec.volumeAttributesClassName', why);
  }
}

/**
 * Reports whether an update copies the storage class from the legacy annotation to `storageClassName`, which
 * is allowed.
 */
function takesClassFromAnnotation(claim: PersistentVolumeClaim, old: PersistentVolumeClaim): boolean {
  const annotated = old.metadata.annotations?.[STORAGE_CLASS_ANNOTATION];
  return (
    annotated !== undefined &&
    old.spec?.storageClassName === undefined &&
    claim.spec?.storageClassName === annotated &&
    (claim.metadata.annotations?.[STORAGE_CLASS_ANNOTATION] ?? annotated) === annotated
  );
}

/**
 * Reports whether the immutable part of the spec is unchanged. The fields that the volume binder sets are
 * mutable. A bound claim may also change its size and its VolumeAttributesClass.
 */
function isUnchanged(claim: PersistentVolumeClaim, old: PersistentVolumeClaim): boolean {
  const isBound = claim.status?.phase === 'Bound';
  const [now, before] = [claim.spec, old.spec];
  const annotated = old.metadata.annotations?.[STORAGE_CLASS_ANNOTATION];
  const getsClass =
    before.storageClassName === undefined && (annotated === undefined || annotated === now.storageClassName);
  return semanticEqual(
    {
      ...now,
      ...(!before.volumeName && { volumeName: before.volumeName }),
      ...(getsClass && { storageClassName: undefined }),
      // A stored claim may name its source in only one of the two fields. Every update fills in the other.
      ...((before.dataSource === undefined) !== (before.dataSourceRef === undefined) && {
        [before.dataSource === undefined ? 'dataSource' : 'dataSourceRef']: undefined,
      }),
      ...(isBound && {
        resources: {
          ...now.resources,
          requests: { ...now.resources?.requests, storage: before.resources?.requests?.['storage'] },
        },
      }),
      ...(isBound && { volumeAttributesClassName: before.volumeAttributesClassName }),
    },
    before,
  );
}

/**
 * A claim's storage request may only be reduced to a size that is still above the volume's actual capacity.
 */
function* validateGrowth(claim: PersistentVolumeClaim, old: PersistentVolumeClaim): Errors {
  const [wanted, before] = [claim, old].map(({ spec }) => spec?.resources?.requests?.['storage']);
  if (!isQuantity(wanted) || !isQuantity(before) || compareQuantities(wanted, before) >= 0) return;
  const actual = old.status?.capacity?.['storage'] ?? 0;
  if (compareQuantities(wanted, actual) <= 0)
    yield forbidden('spec.resources.requests.storage', 'field can not be less than status.capacity');
}

const RESIZE_STATES = [
  'ControllerResizeInProgress',
  'ControllerResizeInfeasible',
  'NodeResizeInProgress',
  'NodeResizeInfeasible',
  'NodeResizePending',
].toSorted();

export function* validateClaimStatus({ spec, status = {} }: PersistentVolumeClaim): Errors {
  if ((spec.accessModes ?? []).length === 0) yield required('Spec.accessModes');
  for (const [name, amount] of Object.entries(status.capacity ?? {}))
    yield* notBelowZero(amount, `status.capacity[${name}]`);
  for (const [name, state] of Object.entries(status.allocatedResourceStatuses ?? {})) {
    yield* claimResource(name, 'status.allocatedResourceStatuses');
    if (!RESIZE_STATES.includes(state))
      yield notSupported('status.allocatedResourceStatuses', name, RESIZE_STATES);
  }
  for (const [name, amount] of Object.entries(status.allocatedResources ?? {})) {
    const wrong = [...claimResource(name, 'status.allocatedResources')];
    yield* wrong;
    if (wrong.length === 0) yield* notBelowZero(amount, `status.allocatedResources[${name}]`);
  }
}

/** Validates a resource name in a claim. `storage` is the only built-in name that is allowed. */
function* claimResource(name: string, path: string): Errors {
  const reasons = qualifiedNameErrors(name);
  yield* because(path, name, reasons);
  const isNative = !name.includes('/') || name.includes('kubernetes.io/');
  if (reasons.length === 0 && isNative && name !== 'storage') yield notSupported(path, name, ['storage']);
}
