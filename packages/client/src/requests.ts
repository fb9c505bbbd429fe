import type { ResourceType } from '@kubelab/api';
import type { ListOptions } from './types.ts';

/** Paths and query strings of the REST API, which are the same for both transports. */
export interface PathParts {
  readonly namespace?: string | undefined;
  readonly name?: string | undefined;
  readonly subresource?: string | undefined;
}

/**
 * Builds a resource's URL path, such as `/api/v1/namespaces/default/pods/web/status` or
 * `/apis/apps/v1/deployments`.
 */
export function resourcePath(type: ResourceType, parts: PathParts): string {
  const segments = type.group === '' ? ['', 'api', type.version] : ['', 'apis', type.group, type.version];
  // Names are path segments. Characters that could escape the segment (`..`, `/`) are encoded here or
  // rejected by the server.
  if (type.namespaced && parts.namespace !== undefined)
    segments.push('namespaces', encodeURIComponent(parts.namespace));
  segments.push(type.resource);
  if (parts.name !== undefined) segments.push(encodeURIComponent(parts.name));
  if (parts.subresource !== undefined) segments.push(parts.subresource);
  return segments.join('/');
}

export type QueryValues = Readonly<Record<string, string | number | boolean | undefined>>;

/** Builds a query string without the leading `?`. Undefined, false and empty values are omitted. */
export function queryString(values: QueryValues): string {
  const query = new URLSearchParams();
  for (const [name, value] of Object.entries(values)) {
    if (value !== undefined && value !== false && value !== '') query.set(name, String(value));
  }
  return query.toString();
}

export function listQuery(options: ListOptions): QueryValues {
  return {
    labelSelector: options.labelSelector,
    fieldSelector: options.fieldSelector,
    resourceVersion: options.resourceVersion,
    limit: options.limit,
    continue: options.continue,
  };
}
