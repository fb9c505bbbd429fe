/** Validates pods: the whole spec when they are created, and the few fields that may change afterwards. */
import { forbidden, invalid, ratcheted, required, withPaths } from '../../../field-errors.ts';
import type { Container, Pod, PodSpec, Toleration } from '../../../generated/types.ts';
import { isMirrorPod } from '../../../helpers/pods.ts';
import { semanticEqual } from '../../../helpers/semantic-equal.ts';
import { isObject } from '../../../schema/values.ts';
import { type Errors, isUserId, USER_ID_RANGE } from '../../shared/checks.ts';
import { validateTolerations } from '../../shared/pod-template/affinity.ts';
import {
  containersOf,
  validatePodAnnotations,
  validatePodAnnotationsUpdate,
  validateProfilesMatch,
} from '../../shared/pod-template/annotations.ts';
import { validatePodSpec } from '../../shared/pod-template/spec.ts';
import { validateResize } from './resize.ts';
import { isGated, validateGatedUpdate, withPlacementOf } from './scheduling-gates.ts';

export function* validatePod(pod: Pod, old?: Pod, subresource?: string): Errors {
  if (old !== undefined) yield* validatePodAnnotationsUpdate(pod, old);
  if (pod.metadata.annotations !== undefined)
    yield* validatePodAnnotations(pod.metadata.annotations, pod.spec, 'metadata.annotations');
  // Skip validating an unchanged spec: most updates only change the metadata, and the stored spec was
  // validated when it was written.
  const isSpecSame = old !== undefined && semanticEqual(pod.spec, old.spec);
  if (!isSpecSame) {
    yield* validatePodSpec(pod.spec, 'spec', { isPod: true, podName: pod.metadata.name });
    if (!pod.spec.serviceAccountName) yield* validateNoTokenWithoutAccount(pod.spec);
    if (pod.spec.resourceClaims?.length && isMirrorPod(pod))
      yield* ratcheted([forbidden('', 'static pods do not support resource claims')]);
  }
  if (old === undefined) {
    if ((pod.spec.ephemeralContainers ?? []).length > 0) {
      yield forbidden('spec.ephemeralContainers', 'cannot be set on create');
    }
    if (pod.spec.nodeName && isGated(pod.spec))
      yield forbidden('spec.nodeName', 'cannot be set until all schedulingGates have been cleared');
    yield* validateProfilesMatch(pod.metadata, pod.spec, 'spec');
  } else if (subresource === 'ephemeralcontainers') yield* validateEphemeralUpdate(pod, old);
  else if (subresource === 'resize') yield* validateResize(pod, old);
  else if (!isSpecSame) yield* validatePodUpdate(pod, old);
}

function* validateNoTokenWithoutAccount(spec: PodSpec): Errors {
  for (const [index, volume] of (spec.volumes ?? []).entries()) {
    for (const [i, source] of (volume.projected?.sources ?? []).entries()) {
      if (source.serviceAccountToken === undefined) continue;
      const at = `spec.volumes[${index}].projected.sources[${i}].serviceAccountToken`;
      yield forbidden(at, 'must not be specified when serviceAccountName is not set');
    }
  }
}

const UPDATABLE = [
  '`spec.containers[*].image`',
  '`spec.initContainers[*].image`',
  '`spec.activeDeadlineSeconds`',
  '`spec.tolerations` (only additions to existing tolerations)',
  '`spec.terminationGracePeriodSeconds` (allow it to be set to 1 if it was previously negative)',
  '`spec.schedulingGates` (only deletions of existing scheduling gates)',
  '`spec.nodeSelector` (only additions, and only while the pod has scheduling gates)',
  '`spec.affinity.nodeAffinity` (only while the pod has scheduling gates)',
].join(',');

function* validatePodUpdate(pod: Pod, old: Pod): Errors {
  const { spec } = pod;
  for (const kind of ['containers', 'initContainers'] as const) {
    if ((spec[kind] ?? []).length === (old.spec[kind] ?? []).length) continue;
    yield forbidden(`spec.${kind}`, 'pod updates may not add or remove containers');
    return;
  }
  for (const kind of ['containers', 'initContainers'] as const)
    for (const [index, { image = '' }] of (spec[kind] ?? []).entries()) {
      const at = `spec.${kind}[${index}].image`;
      if (image === '') yield required(at);
      if (image !== image.trim()) yield invalid(at, image, 'must not have leading or trailing whitespace');
    }
  yield* validateDeadlineUpdate(spec.activeDeadlineSeconds, old.spec.activeDeadlineSeconds);
  yield* validateTolerationsUpdate(spec.tolerations ?? [], old.spec.tolerations ?? []);
  yield* validateGatesUpdate(spec, old.spec);
  if (isGated(old.spec)) yield* validateGatedUpdate(spec, old.spec);
  const munged = withUpdatableFieldsOf(spec, old.spec);
  const changed = changedFields(munged, old.spec, 'spec');
  if (changed.length > 0) {
    const why = `pod updates may not change fields other than ${UPDATABLE}\nchanged: ${changed.join(', ')}`;
    yield forbidden('spec', why);
  }
}

/**
 * Returns `spec` with all updatable fields reset to their old values, so that the caller can see what else
 * has changed.
 */
function withUpdatableFieldsOf(spec: PodSpec, old: PodSpec): PodSpec {
  const images = (containers: Container[] | undefined, before: Container[] | undefined) =>
    containers?.map((container, index) => ({ ...container, image: before?.[index]?.image }));
  const munged: PodSpec = {
    ...spec,
    containers: images(spec.containers, old.containers) ?? [],
    initContainers: images(spec.initContainers, old.initContainers),
    activeDeadlineSeconds: old.activeDeadlineSeconds,
    tolerations: old.tolerations,
    schedulingGates: old.schedulingGates,
  };
  const grace = old.terminationGracePeriodSeconds ?? 0;
  if (grace < 0 && spec.terminationGracePeriodSeconds === 1) munged.terminationGracePeriodSeconds = grace;
  return isGated(old) ? withPlacementOf(munged, old) : munged;
}

function* validateDeadlineUpdate(deadline: number | undefined, old: number | undefined): Errors {
  const path = 'spec.activeDeadlineSeconds';
  if (deadline !== undefined && !isUserId(deadline)) {
    yield invalid(path, deadline, USER_ID_RANGE);
    return;
  }
  if (old === undefined) return;
  if (deadline === undefined)
    yield invalid(path, null, 'must not update from a positive integer to nil value');
  else if (deadline > old) yield invalid(path, deadline, 'must be less than or equal to previous value');
}

function* validateTolerationsUpdate(tolerations: readonly Toleration[], old: readonly Toleration[]): Errors {
  const isKept = (before: Toleration) =>
    tolerations.some((t) =>
      semanticEqual({ ...t, tolerationSeconds: undefined }, { ...before, tolerationSeconds: undefined }),
    );
  if (!old.every(isKept)) {
    yield forbidden(
      'spec.tolerations',
      'existing toleration can not be modified except its tolerationSeconds',
    );
    return;
  }
  if (!semanticEqual(tolerations, old)) yield* validateTolerations(tolerations, 'spec.tolerations');
}

function* validateGatesUpdate(spec: PodSpec, old: PodSpec): Errors {
  const before = new Set((old.schedulingGates ?? []).map(({ name }) => name));
  for (const [index, { name }] of (spec.schedulingGates ?? []).entries()) {
    if (before.has(name)) continue;
    const why = `only deletion is allowed, but found new scheduling gate '${name}'`;
    yield forbidden(`spec.schedulingGates[${index}].name`, why);
  }
}

function* validateEphemeralUpdate(pod: Pod, old: Pod): Errors {
  if (isMirrorPod(old)) {
    yield forbidden('', 'static pods do not support ephemeral containers');
    return;
  }
  const path = 'spec.ephemeralContainers';
  const now = new Map((pod.spec.ephemeralContainers ?? []).map((container) => [container.name, container]));
  for (const before of old.spec.ephemeralContainers ?? []) {
    const after = now.get(before.name);
    if (after === undefined)
      yield forbidden(path, `existing ephemeral containers "${before.name}" may not be removed\n`);
    else if (!semanticEqual(after, before)) {
      const changed = changedFields(after, before, path).join(', ');
      yield forbidden(
        path,
        `existing ephemeral containers "${before.name}" may not be changed\nchanged: ${changed}`,
      );
    }
  }

  // A new container must not inherit a status that was reported under its name.
  const {
    containerStatuses = [],
    initContainerStatuses = [],
    ephemeralContainerStatuses = [],
  } = old.status ?? {};
  const reported = new Set(
    [...containerStatuses, ...initContainerStatuses, ...ephemeralContainerStatuses].map(({ name }) => name),
  );
  for (const [, { name }] of containersOf(old.spec)) reported.delete(name);
  for (const [{ name }, at] of withPaths(pod.spec.ephemeralContainers, path)) {
    if (!reported.has(name)) continue;
    const why = "the name may not be reused until the previous container's status is removed";
    yield forbidden(`${at}.name`, `a status for container "${name}" is still present; ${why}`);
  }
}

const SHOWN_MAX = 10;

/**
 * Returns the paths of up to ten fields that differ. Each path points to the most deeply nested field that
 * changed.
 */
function changedFields(value: unknown, old: unknown, path: string): string[] {
  return [...differences(value, old, path)].slice(0, SHOWN_MAX);
}

function* differences(value: unknown, old: unknown, path: string): Iterable<string> {
  if (semanticEqual(value, old)) return;
  if (Array.isArray(value) && Array.isArray(old) && value.length === old.length) {
    for (const [index, item] of value.entries()) yield* differences(item, old[index], `${path}[${index}]`);
  } else if (isObject(value) && isObject(old)) {
    const keys = new Set([...Object.keys(old), ...Object.keys(value)]);
    for (const key of keys) yield* differences(value[key], old[key], `${path}.${key}`);
  } else yield path;
}
