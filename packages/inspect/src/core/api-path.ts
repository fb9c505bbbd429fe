/** The parsed components of a Kubernetes API path. */
export interface ApiPath {
  /** Empty for the core group. */
  readonly group: string;
  readonly resource: string;
  readonly namespace: string | undefined;
  readonly name: string | undefined;
  readonly subresource: string | undefined;
}

const PATH =
  /^\/(?:api|apis\/([^/]+))\/[^/]+(?:\/namespaces\/([^/]+)(?=\/))?\/([^/]+)(?:\/([^/]+))?(?:\/(.+))?$/;

/** Parses a Kubernetes API path. Returns undefined for discovery paths. */
export function parseApiPath(path: string): ApiPath | undefined {
  const [, group = '', namespace, resource, name, subresource] = PATH.exec(path) ?? [];
  if (resource === undefined) return undefined;
  return { group, resource, namespace, name: name && decodeURIComponent(name), subresource };
}
