/**
 * Validates updates through the `resize` subresource, which may only change the CPU and memory of a pod and
 * its containers.
 */
import { forbidden, invalid } from '../../../field-errors.ts';
import type { Container, Pod, ResourceRequirements } from '../../../generated/types.ts';
import { ownValue } from '../../../helpers/own-value.ts';
import { podQosClass } from '../../../helpers/pod-resources.ts';
import { isMirrorPod, isSidecar } from '../../../helpers/pods.ts';
import { semanticEqual } from '../../../helpers/semantic-equal.ts';
import type { Errors } from '../../shared/checks.ts';

type Resources = ResourceRequirements | undefined;

export function* validateResize(pod: Pod, old: Pod): Errors {
  if (isMirrorPod(old) || old.spec.os?.name === 'windows') {
    yield forbidden('', `${isMirrorPod(old) ? 'static' : 'windows'} pods cannot be resized`);
    return;
  }
  const before = old.status?.qosClass ?? podQosClass(old);
  if (before !== podQosClass(pod))
    yield invalid('spec', before, 'Pod QOS Class may not change as a result of resizing');
  // A kubelet that can resize containers reports their resources.
  const running = old.status?.containerStatuses?.find(({ state }) => state?.running !== undefined);
  if (running !== undefined && running.resources === undefined)
    yield forbidden('spec', 'Pod running on node without support for resize');
  if (old.status?.nodeAllocatableResourceClaimStatuses !== undefined)
    yield forbidden('spec', 'pods with node allocatable resource claims cannot be resized');
  const [now, then] = [pod.spec.resources, old.spec.resources];
  if (now === undefined && then !== undefined)
    yield forbidden('spec.resources', 'pod-level resources cannot be removed');
  else yield* validateNothingRemoved(now, then, 'spec.resources', 'pod-level resource');
  if (changesOthers(now, then))
    yield forbidden('spec', 'only cpu and memory resources are mutable at pod-level');
  for (const kind of ['containers', 'initContainers'] as const) {
    const [list = [], oldList = []] = [pod.spec[kind], old.spec[kind]];
    if (list.length !== oldList.length)
      yield forbidden(`spec.${kind}`, `${kind} may not be added or removed on resize`);
    else
      for (const [index, container] of list.entries())
        yield* validateContainer(container, oldList[index], kind, index);
  }
}

function* validateContainer(
  container: Container,
  old: Container | undefined,
  kind: string,
  index: number,
): Errors {
  const path = `spec.${kind}[${index}]`;
  if (container.name !== old?.name) {
    yield forbidden(`${path}.name`, `${kind} may not be renamed or reordered on resize`);
    return;
  }
  const { resources, resizePolicy = [] } = container;
  const isInit = kind === 'initContainers';
  yield* validateNothingRemoved(resources, old.resources, `${path}.resources`, 'resource');
  if (changesOthers(resources, old.resources) || !semanticEqual(resizePolicy, old.resizePolicy))
    yield isInit
      ? forbidden(path, 'only cpu and memory resources for init or sidecar containers are mutable')
      : forbidden('spec', 'only cpu and memory resources are mutable');
  const restarts = resizePolicy.some(({ restartPolicy }) => restartPolicy === 'RestartContainer');
  if (isInit && !isSidecar(container) && restarts && !semanticEqual(container, old))
    yield forbidden(
      path,
      'non-sidecar init containers with a resize policy of RestartContainer cannot be resized',
    );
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
