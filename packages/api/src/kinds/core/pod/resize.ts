/**
 * Validates updates through the `resize` subresource, which may only change the CPU and memory of a pod and
 * its containers, and the size of its memory-backed volumes.
 */
import { forbidden, invalid, unlessEnabled, withPaths } from '../../../field-errors.ts';
import type { Container, Pod, ResourceRequirements, Volume } from '../../../generated/types.ts';
import { ownValue } from '../../../helpers/own-value.ts';
import { podQosClass } from '../../../helpers/pod-resources.ts';
import { isMirrorPod, isSidecar } from '../../../helpers/pods.ts';
import { semanticEqual } from '../../../helpers/semantic-equal.ts';
import { compareQuantities } from '../../../quantity.ts';
import type { Errors } from '../../shared/checks.ts';

type Resources = ResourceRequirements | undefined;

export function* validateResize(pod: Pod, old: Pod): Errors {
  if (isMirrorPod(old) || old.spec.os?.name === 'windows') {
    yield forbidden('', `${isMirrorPod(old) ? 'static' : 'windows'} pods cannot be resized`);
    return;
  }
  const errors = [...validateNewAmounts(pod, old)];
  yield* errors.length > 0 ? errors : validateRestUnchanged(pod, old);
}

const KINDS = ['containers', 'initContainers'] as const;

function* validateNewAmounts(pod: Pod, old: Pod): Errors {
  const before = old.status?.qosClass ?? podQosClass(old);
  if (before !== podQosClass(pod))
    yield invalid('spec', before, 'Pod QOS Class may not change as a result of resizing');

  yield* validateNothingRemoved(
    pod.spec.resources,
    old.spec.resources,
    'spec.resources',
    'pod-level resource',
  );
  if (changesOthers(pod.spec.resources, old.spec.resources))
    yield forbidden('spec', 'only cpu and memory resources are mutable at pod-level');

  const moved = KINDS.flatMap((kind) => [...validateOrder(pod.spec[kind], old.spec[kind], kind)]);
  if (moved.length > 0) return yield* moved;
  for (const kind of KINDS)
    for (const [index, container] of (pod.spec[kind] ?? []).entries()) {
      const [path, then] = [`spec.${kind}[${index}]`, old.spec[kind]?.[index]?.resources];
      const { resources, resizePolicy = [] } = container;
      yield* validateNothingRemoved(resources, then, `${path}.resources`, 'resource');
      if (kind === 'containers' || isSidecar(container) || semanticEqual(resources, then)) continue;
      if (resizePolicy.some(({ restartPolicy }) => restartPolicy === 'RestartContainer'))
        yield forbidden(
          path,
          'non-sidecar init containers with a resize policy of RestartContainer cannot be resized',
        );
    }

  const { volumes = [] } = pod.spec;
  if (volumes.length !== old.spec.volumes?.length) return;
  for (const [index, { name, emptyDir }] of volumes.entries()) {
    const then = old.spec.volumes[index];
    if (emptyDir === undefined || emptyDir.medium === 'Memory' || then?.name !== name) continue;
    if (then.emptyDir !== undefined && !isSameSize(emptyDir.sizeLimit, then.emptyDir.sizeLimit))
      yield forbidden(
        `spec.volumes[${index}].emptyDir.sizeLimit`,
        'sizeLimit is only mutable for memory-backed emptyDir volumes',
      );
  }
}

function isSameSize(a: string | number | undefined, b: string | number | undefined): boolean {
  return a === undefined || b === undefined ? a === b : compareQuantities(a, b) === 0;
}

function* validateOrder(list: readonly Container[] = [], old: readonly Container[] = [], kind = ''): Errors {
  if (list.length !== old.length)
    return yield forbidden(`spec.${kind}`, `${kind} may not be added or removed on resize`);
  for (const [index, { name }] of list.entries())
    if (name !== old[index]?.name)
      yield forbidden(`spec.${kind}[${index}].name`, `${kind} may not be renamed or reordered on resize`);
}

function* validateRestUnchanged({ spec }: Pod, old: Pod): Errors {
  for (const kind of KINDS)
    for (const [index, { resources, resizePolicy }] of (spec[kind] ?? []).entries()) {
      const then = old.spec[kind]?.[index];
      if (!changesOthers(resources, then?.resources) && semanticEqual(resizePolicy, then?.resizePolicy))
        continue;
      yield kind === 'containers'
        ? forbidden('spec', 'only cpu and memory resources are mutable')
        : forbidden(
            `spec.${kind}[${index}]`,
            'only cpu and memory resources for init or sidecar containers are mutable',
          );
    }
  if (!semanticEqual(spec.volumes, old.spec.volumes)) yield* validateVolumes(spec.volumes, old.spec.volumes);
}

function* validateVolumes(volumes: readonly Volume[] = [], old: readonly Volume[] = []): Errors {
  const path = 'spec.volumes';
  const why =
    'volumes are immutable on resize when InPlacePodVerticalScalingMemoryBackedVolumes feature gate is disabled';
  yield* unlessEnabled('InPlacePodVerticalScalingMemoryBackedVolumes', [forbidden(path, why)]);
  if (volumes.length !== old.length)
    return yield forbidden(path, 'volumes may not be added or removed on resize');

  const withoutSize = (volume: Volume | undefined) =>
    volume?.emptyDir === undefined ? volume : { ...volume, emptyDir: { ...volume.emptyDir, sizeLimit: '0' } };
  for (const [index, [volume, at]] of withPaths(volumes, path).entries()) {
    if (volume.name !== old[index]?.name)
      yield forbidden(`${at}.name`, 'volumes may not be renamed or reordered on resize');
    else if (!semanticEqual(withoutSize(volume), withoutSize(old[index])))
      yield forbidden(at, 'only sizeLimit of memory-backed emptyDir volumes is mutable on resize');
  }
}

function* validateNothingRemoved(now: Resources, then: Resources, path: string, what: string): Errors {
  for (const side of ['requests', 'limits'] as const) {
    if (Object.keys(then?.[side] ?? {}).some((name) => ownValue(now?.[side], name) === undefined))
      yield forbidden(`${path}.${side}`, `${what} ${side} cannot be removed`);
  }
}

function changesOthers(now: Resources, then: Resources): boolean {
  const others = (resources: Resources) => [
    resources?.claims,
    ...[resources?.requests, resources?.limits].map((list) => ({
      ...list,
      cpu: undefined,
      memory: undefined,
    })),
  ];
  return !semanticEqual(others(now), others(then));
}
