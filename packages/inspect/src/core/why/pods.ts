/** Finds an object's pods, and picks the pod to explain. */
import type { ContainerStateTerminated, ContainerStatus, Pod } from '@kubelab/api';
import { formatLabelSelector } from '@kubelab/api/labels';
import { controllerOf } from '@kubelab/api/owners';
import { isPodActive, isPodReady, isTerminating } from '@kubelab/api/pods';
import { type AnyObject, type Facts, kubectl, newestFirst, some } from './facts.ts';

/**
 * Converts a selector to the query parameters of a list request. A missing or empty selector lists
 * everything.
 */
export function selecting(selector: Parameters<typeof formatLabelSelector>[0]): Record<string, string> {
  const text = formatLabelSelector(selector);
  return text.startsWith('<') ? {} : { labelSelector: text };
}

/** Returns the suggested next step for a selector that matches no pods. */
export function noPodsStep(facts: Facts): string {
  return `Correct the selector, or create the pods. ${kubectl(facts, 'get', 'pods', '--show-labels')} shows their labels.`;
}

export function ownedBy(...owners: readonly AnyObject[]): (owned: AnyObject) => boolean {
  const uids = new Set(owners.map(({ metadata }) => metadata.uid));
  return (owned) => uids.has(controllerOf(owned)?.uid ?? '');
}

/**
 * Returns the name of the pod that best shows the problem: the newest one that is not ready. Terminating and
 * finished pods are considered last.
 */
export function inTrouble(pods: readonly Pod[]): string | undefined {
  return pods
    .filter((pod) => !isPodReady(pod) || isTerminating(pod))
    .toSorted((a, b) => Number(isPodActive(b)) - Number(isPodActive(a)) || newestFirst(a, b))[0]?.metadata
    .name;
}

/** How long a program may take to start before that counts as a problem. */
export const START_MS = 60_000;
/** How long a restart is mentioned. */
export const RECENT_MS = 10 * 60_000;

export function statusesOf({ status }: Pod): ContainerStatus[] {
  return [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])];
}

/** Returns NaN if the container is not running. */
export function runMsOf({ state }: ContainerStatus, nowMs: number): number {
  return nowMs - Date.parse(state?.running?.startedAt ?? '');
}

/** Returns how long a container ran, or NaN if that is not known. */
export function lengthMsOf({ startedAt, finishedAt }: Partial<ContainerStateTerminated>): number {
  return Date.parse(finishedAt ?? '') - Date.parse(startedAt ?? '');
}

/** Some workers exit after a number of jobs, to be restarted. */
export function isPlannedExit(end: ContainerStateTerminated): boolean {
  return end.exitCode === 0 && lengthMsOf(end) >= START_MS;
}

/**
 * Reports whether a running container is likely to fail again, because it has not yet run much longer than
 * before its last restart. A crash-looping container is ready for part of the time.
 */
export function isFlapping(status: ContainerStatus, nowMs: number): boolean {
  const { reason = '', ...times } = status.lastState?.terminated ?? {};
  const lastMs = lengthMsOf(times);
  // The runtime does not know how a container exited if its node was restarted.
  if (reason.endsWith('Unknown') || (lastMs > RECENT_MS && reason !== 'OOMKilled')) return false;
  return runMsOf(status, nowMs) < Math.min(RECENT_MS, 2 * lastMs + 10_000);
}

/** Returns the name of the pod with the latest restart. */
export function lastRestarted(pods: readonly Pod[]): string | undefined {
  const timeOf = (pod: Pod) =>
    Math.max(
      0,
      ...statusesOf(pod).map(({ lastState }) => Date.parse(lastState?.terminated?.finishedAt ?? '') || 0),
    );
  return pods.filter((pod) => timeOf(pod) > 0).toSorted((a, b) => timeOf(b) - timeOf(a))[0]?.metadata.name;
}

/** Returns a key that is the same for the pods of one revision of a workload. */
export function templateOf(pod: Pod): string {
  return `${controllerOf(pod)?.uid ?? pod.metadata.uid} ${pod.metadata.labels?.['controller-revision-hash']}`;
}

/** Returns the pod that stands for its healthy replicas. The oldest one has had the most time to start. */
export function oldest(pods: readonly Pod[]): Pod | undefined {
  return pods.toSorted((a, b) => newestFirst(b, a))[0];
}

/**
 * Returns a data loss warning to append when advising the user to delete this pod. Returns an empty string if
 * the pod has no emptyDir or ephemeral volumes.
 */
export function lossWarning(pod: Pod | undefined): string {
  const lost = (pod?.spec.volumes ?? []).filter(({ emptyDir, ephemeral }) => emptyDir ?? ephemeral);
  if (lost.length === 0) return '';
  return ` Deleting the pod destroys the data in these volumes: ${some(lost.map(({ name }) => name))}.`;
}

export function containerPorts(pods: readonly Pod[] = []) {
  return pods
    .flatMap(({ spec }) => [...spec.containers, ...(spec.initContainers ?? [])])
    .flatMap(({ ports = [] }) => ports);
}
