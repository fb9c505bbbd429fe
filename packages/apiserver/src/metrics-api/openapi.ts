/**
 * The schemas of the metrics API. Kubernetes' published OpenAPI document lacks them, because metrics-server
 * normally serves this API.
 */
import { addDefinition, type Definition, objectDescriptions } from '@kubelab/api/server';

type Json = Record<string, unknown>;

const REF = '#/components/schemas/';
const META = 'io.k8s.apimachinery.pkg.apis.meta.v1';
const QUANTITY = 'io.k8s.apimachinery.pkg.api.resource.Quantity';
const TIME = `${META}.Time`;

const described = (description: string, type: Json): Json => ({ description, ...type });
const refTo = (id: string): Json => ({ allOf: [{ $ref: `${REF}${id}` }] });
const usage = described('The CPU and memory usage.', {
  type: 'object',
  additionalProperties: { $ref: `${REF}${QUANTITY}` },
});

/**
 * Adds the definitions of `NodeMetrics` and `PodMetrics`, whose names begin with `prefix`, and of their
 * lists.
 */
export function defineMetrics(prefix: string, group: string, version: string): void {
  const container = `${prefix}ContainerMetrics`;
  const define = (name: string, uses: readonly string[], schema: (texts: Json) => Json): void => {
    const id = `${prefix}${name}`;
    const gvk = id === container ? undefined : { group, version, kind: name };
    const extension = gvk === undefined ? {} : { 'x-kubernetes-group-version-kind': [gvk] };
    const openapi = () => ({
      schema: { type: 'object', ...schema(typeFields()), ...extension },
      uses,
    });
    const empty = { fields: new Map<string, never>(), required: new Set<string>(), mapType: undefined };
    addDefinition(id, (): Definition => ({ ...empty, name: id, id, gvk, openapi }));
  };
  const measured = (description: string, more: Json) => (texts: Json) => ({
    description,
    required: ['timestamp', 'window', ...Object.keys(more)],
    properties: {
      ...texts,
      metadata: described(objectDescriptions().metadata, refTo(`${META}.ObjectMeta`)),
      timestamp: described('The end of the window in which the usage was measured.', refTo(TIME)),
      window: described('The length of the measurement window.', { type: 'string' }),
      ...more,
    },
  });
  const containers = described('The resource usage of each container.', {
    type: 'array',
    items: { $ref: `${REF}${container}` },
  });
  define('ContainerMetrics', [QUANTITY], () => ({
    description: 'The resource usage of a container.',
    required: ['name', 'usage'],
    properties: { name: described('The name of the container.', { type: 'string' }), usage },
  }));
  define('NodeMetrics', ['ObjectMeta', TIME, QUANTITY], measured('The resource usage of a node.', { usage }));
  define('PodMetrics', ['ObjectMeta', TIME, container], measured('The resource usage of a pod.', {
    containers,
  }));
  for (const kind of ['NodeMetrics', 'PodMetrics']) {
    const items = { type: 'array', items: { $ref: `${REF}${prefix}${kind}` } };
    define(`${kind}List`, ['ListMeta', `${prefix}${kind}`], (texts) => ({
      description: `A list of objects of the kind ${kind}.`,
      required: ['items'],
      properties: { ...texts, items, metadata: refTo(`${META}.ListMeta`) },
    }));
  }
}

function typeFields(): Json {
  const { apiVersion, kind } = objectDescriptions();
  return {
    apiVersion: described(apiVersion, { type: 'string' }),
    kind: described(kind, { type: 'string' }),
  };
}
