/** Builds the APIServices for locally served group versions, like those that upstream registers. */
import { type APIService, groupVersion, type KubeObject, parseGroupVersion } from '@kubelab/api';
import { groupPriority, type ServedResource, versionPriority } from '@kubelab/api/server';
import type { Availability } from './examine-backend.ts';

export const AUTOMANAGED = 'kube-aggregator.kubernetes.io/automanaged';

const CUSTOM_VERSION_PRIORITY = 100;

/** The condition of every APIService without a Service. */
export const LOCAL_AVAILABILITY: Availability = {
  status: 'True',
  reason: 'Local',
  message: 'Local APIServices are always available',
};

/** Returns an APIService for each locally served group version, keyed by name, such as `v1.apps`. */
export function localServices(
  served: readonly ServedResource[],
  now: string,
): ReadonlyMap<string, APIService> {
  const versions = new Map(served.map((resource) => [resource.apiVersion, resource.rules.isCustom === true]));
  return new Map(
    [...versions].flatMap(([apiVersion, isCustom]) => {
      const { group, version } = parseGroupVersion(apiVersion);
      // The apiregistration group has no APIService of its own.
      if (group === 'apiregistration.k8s.io') return [];
      const name = `${version}.${group}`;
      return [[name, localService(name, { group, version, isCustom }, now)] as const];
    }),
  );
}

function localService(
  name: string,
  { group, version, isCustom }: { group: string; version: string; isCustom: boolean },
  now: string,
): APIService {
  const metadata = { name, labels: { [AUTOMANAGED]: isCustom ? 'true' : 'onstart' } };
  return {
    kind: 'APIService',
    apiVersion: 'apiregistration.k8s.io/v1',
    // The server sets the rest of the metadata.
    metadata: metadata as unknown as KubeObject['metadata'],
    spec: {
      group,
      version,
      groupPriorityMinimum: groupPriority(group),
      versionPriority: isCustom ? CUSTOM_VERSION_PRIORITY : versionPriority(groupVersion(group, version)),
    },
    status: {
      conditions: [{ type: 'Available', lastTransitionTime: now, ...LOCAL_AVAILABILITY }],
    },
  };
}
