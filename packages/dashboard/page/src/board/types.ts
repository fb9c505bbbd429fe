import type { LeaseSpec } from '@kubelab/api';
import type { NodeLike, PodLike } from '@kubelab/inspect/objects';
import type { KubeObject } from '../api/live-list.ts';

export type PodObject = KubeObject & PodLike;
export type NodeObject = KubeObject & NodeLike;
export type ServiceObject = KubeObject & {
  readonly spec?: { readonly selector?: Readonly<Record<string, string>> | null };
};
export type LeaseObject = KubeObject & { readonly spec?: LeaseSpec };

export const PATHS = {
  pods: '/api/v1/pods',
  nodes: '/api/v1/nodes',
  services: '/api/v1/services',
  leases: '/apis/coordination.k8s.io/v1/namespaces/kube-system/leases',
} as const;
