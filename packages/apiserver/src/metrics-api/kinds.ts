import type { ServedResource } from '@kubelab/api/server';
import { defineMetrics } from './openapi.ts';

export const METRICS_GROUP = 'metrics.k8s.io';
const VERSION = 'v1beta1';
const SCHEMAS = `io.k8s.metrics.pkg.apis.metrics.${VERSION}.`;

defineMetrics(SCHEMAS, METRICS_GROUP, VERSION);

/** The `metrics.k8s.io` resources. In a standard Kubernetes cluster, metrics-server provides them. */
export const METRICS_RESOURCES: readonly ServedResource[] = [
  metricsResource('nodes', 'NodeMetrics', false),
  metricsResource('pods', 'PodMetrics', true),
];

function metricsResource(resource: string, kind: string, namespaced: boolean): ServedResource {
  return {
    group: METRICS_GROUP,
    version: VERSION,
    apiVersion: `${METRICS_GROUP}/${VERSION}`,
    resource,
    kind,
    namespaced,
    singular: '',
    schema: `${SCHEMAS}${kind}`,
    verbs: ['get', 'list'],
    shortNames: [],
    categories: [],
    subresources: [],
    storagePrefix: `/registry/${METRICS_GROUP}/${resource}`,
    isStored: false,
    hasStatus: false,
    hasScale: false,
    rules: {},
  };
}
