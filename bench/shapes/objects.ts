/** The bodies of the objects that shapes create. */
import type { Pod } from '@kubelab/api';
import { TEMPLATE } from '../support/pod-template.ts';

export const NAMESPACE = 'default';
export const HOSTNAME = 'kubernetes.io/hostname';

export type PodSettings = Partial<Pod['spec']> & { readonly cpu?: string };

export function templateOf(app: string, { cpu = '10m', ...spec }: PodSettings = {}) {
  const containers = TEMPLATE.spec.containers.map((container) => ({
    ...container,
    resources: { requests: { ...container.resources.requests, cpu } },
  }));
  return { metadata: { labels: { app } }, spec: { containers, ...spec } };
}

export function selectorOf(app: string) {
  return { matchLabels: { app } };
}

/** The body of a Deployment, which is also the common part of other workloads. */
export function workloadOf(app: string, replicas: number, settings?: PodSettings) {
  return { spec: { replicas, selector: selectorOf(app), template: templateOf(app, settings) } };
}

export function serviceOf(app: string) {
  return { spec: { selector: { app }, ports: [{ port: 80, targetPort: 8080 }] } };
}

export function budgetOf(app: string) {
  return { spec: { selector: selectorOf(app), maxUnavailable: '100%' } };
}
