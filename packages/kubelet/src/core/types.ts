import {
  type Container,
  type ContainerState,
  type ContainerStatus,
  isSidecar,
  type Node,
  type Pod,
  type PodCondition,
  type PodStatus,
  type Volume,
} from '@kubelab/api';
import type { DeepReadonly } from '@kubelab/client';
import type { ContainerRecord, PodIdentity, PodSandbox } from './runtime.ts';

/** Objects from a cache, which are read-only. */
export type PodObject = DeepReadonly<Pod>;
export type NodeObject = DeepReadonly<Node>;
export type ContainerSpec = DeepReadonly<Container>;
export type VolumeSpec = DeepReadonly<Volume>;
export type { ContainerState, ContainerStatus, PodCondition, PodStatus };

/** The sandboxes and containers of a pod in the runtime, newest attempt first in both lists. */
export interface PodSnapshot {
  readonly sandboxes: readonly PodSandbox[];
  readonly containers: readonly ContainerRecord[];
}

export const emptySnapshot: PodSnapshot = { sandboxes: [], containers: [] };

export const GRACE_SECONDS_DEFAULT = 30;

export function podIdentity(pod: PodObject): PodIdentity {
  const { name, namespace = '', uid } = pod.metadata;
  return { name, namespace, uid };
}

/**
 * An `ephemeral` container is added to a running pod for debugging. It runs once and has no effect on the
 * pod's status.
 */
export type ContainerKind = 'init' | 'sidecar' | 'regular' | 'ephemeral';

export interface PodContainer {
  readonly spec: ContainerSpec;
  readonly kind: ContainerKind;
}

/**
 * Returns all of a pod's containers with their kinds, with init containers first and ephemeral containers
 * last.
 */
export function podContainers(pod: PodObject): PodContainer[] {
  const init = (pod.spec.initContainers ?? []).map((spec) => ({
    spec,
    kind: isSidecar(spec) ? ('sidecar' as const) : ('init' as const),
  }));
  return [
    ...init,
    ...pod.spec.containers.map((spec) => ({ spec, kind: 'regular' as const })),
    ...(pod.spec.ephemeralContainers ?? []).map((spec) => ({ spec, kind: 'ephemeral' as const })),
  ];
}

const FIELDS = {
  init: 'initContainers',
  sidecar: 'initContainers',
  regular: 'containers',
  ephemeral: 'ephemeralContainers',
} as const;

/** Returns the field path that identifies a container in events, such as `spec.containers{web}`. */
export function containerFieldPath(pod: PodObject, name: string | undefined): string | undefined {
  const found = podContainers(pod).find(({ spec }) => spec.name === name);
  return found === undefined ? undefined : `spec.${FIELDS[found.kind]}{${name}}`;
}

/** Returns the containers that start before the regular ones: init containers and sidecars. */
export function initContainers(pod: PodObject): PodContainer[] {
  return podContainers(pod).filter(({ kind }) => kind === 'init' || kind === 'sidecar');
}

/** Returns the statuses of all of a pod's containers, of every kind. */
export function containerStatusesOf(
  status: DeepReadonly<PodStatus> | undefined,
): DeepReadonly<ContainerStatus>[] {
  return [
    ...(status?.containerStatuses ?? []),
    ...(status?.initContainerStatuses ?? []),
    ...(status?.ephemeralContainerStatuses ?? []),
  ];
}

/** Returns the newest attempt of each container, keyed by name. */
export function newestByName(containers: readonly ContainerRecord[]): Map<string, ContainerRecord> {
  const newest = new Map<string, ContainerRecord>();
  for (const record of containers) {
    const seen = newest.get(record.name);
    if (seen === undefined || record.attempt > seen.attempt) newest.set(record.name, record);
  }
  return newest;
}

/** Records an event about a pod, or about one of its containers if `container` is set. */
export type PodEvent = (
  pod: PodObject,
  type: 'Normal' | 'Warning',
  reason: string,
  message: string,
  container?: string,
) => void;

/** The result of a probe or a hook. */
export interface Outcome {
  readonly ok: boolean;
  readonly output: string;
  /** True if the action succeeded, but a warning event should be recorded. */
  readonly isWarning?: boolean;
  /** True if the probe could not run, which says nothing about the container's health. `ok` is false. */
  readonly isError?: true;
}

export function sidecarNames({ spec }: PodObject): ReadonlySet<string> {
  return new Set(spec.initContainers?.filter(isSidecar).map(({ name }) => name));
}

export function containerNamed(pod: PodObject, name: string | undefined): ContainerSpec | undefined {
  return podContainers(pod).find(({ spec }) => spec.name === name)?.spec;
}
