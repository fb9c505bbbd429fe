/** Finds an object's pods, and picks the pod to explain. */
import type { Pod } from '@kubelab/api';
import { formatLabelSelector } from '@kubelab/api/labels';
import { controllerOf } from '@kubelab/api/owners';
import { isPodActive, isPodReady, isTerminating } from '@kubelab/api/pods';
import { type AnyObject, type Facts, kubectl, newestFirst, some } from './facts.ts';

/** Converts a selector to the query parameters of a list request. A missing or empty selector lists everything. */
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
 * Returns the name of the pod that best shows the problem: the newest one that is not ready. Terminating and finished pods are considered
 * last.
 */
export function inTrouble(pods: readonly Pod[]): string | undefined {
  return pods
    .filter((pod) => !isPodReady(pod) || isTerminating(pod))
    .toSorted((a, b) => Number(isPodActive(b)) - Number(isPodActive(a)) || newestFirst(a, b))[0]?.metadata
    .name;
}

/**
 * Returns the name of the pod with the most restarts, if it has restarted more than once. This finds a crash-looping pod even if it happens
 * to be ready at the moment.
 */
export function mostRestarted(pods: readonly Pod[]): string | undefined {
  const restarts = ({ status }: Pod) =>
    Math.max(0, ...(status?.containerStatuses ?? []).map(({ restartCount }) => restartCount));
  return pods.filter((pod) => restarts(pod) > 1).toSorted((a, b) => restarts(b) - restarts(a))[0]?.metadata
    .name;
}

/**
 * Returns a data loss warning to append when advising the user to delete this pod. Returns an empty string if the pod has no emptyDir or
 * ephemeral volumes.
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

export function claimsOf({ metadata, spec }: Pod): string[] {
  return (spec.volumes ?? []).flatMap(({ name, ephemeral, persistentVolumeClaim }) =>
    ephemeral === undefined ? (persistentVolumeClaim?.claimName ?? []) : `${metadata.name}-${name}`,
  );
}
