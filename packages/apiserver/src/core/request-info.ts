import { errors, parseFieldSelector, queryBoolean } from '@kubelab/api';
import { attempt } from '@kubelab/component-base';

/**
 * The attributes of a request, derived from its method, path and query only (upstream: `RequestInfoFactory`).
 *
 *   /api/v1/namespaces/default/pods/web/status → resource pods, namespace default, name web, subresource
 *   status
 *   /apis/apps/v1/deployments → resource deployments in every namespace
 *   /healthz, /version, /openapi/v3 → no resource: only `path` and the lower-case method as verb
 */
export interface RequestInfo {
  readonly isResource: boolean;
  readonly path: string;
  /**
   * get, list, watch, create, update, patch, delete or deletecollection. For paths without a resource, it is
   * the method in lower case.
   */
  readonly verb: string;
  readonly group: string;
  readonly version: string;
  /** Empty for all namespaces, or for a cluster-scoped resource. */
  readonly namespace: string;
  readonly resource: string;
  readonly subresource: string;
  readonly name: string;
  /** The path after the subresource: [`a`, `b`] for `/proxy/a/b`. */
  readonly rest: readonly string[];
}

const VERB_OF_METHOD: Readonly<Record<string, string>> = {
  POST: 'create',
  GET: 'get',
  HEAD: 'get',
  PUT: 'update',
  PATCH: 'patch',
  DELETE: 'delete',
};

/**
 * Subresources of a namespace itself. Any other name after `/namespaces/x/` is a resource in that namespace.
 */
const NAMESPACE_SUBRESOURCES = new Set(['status', 'finalize']);
const PATH_SEGMENTS_MAX = 64;

export function requestInfo(method: string, path: string, query: URLSearchParams): RequestInfo {
  const segments = splitPath(path);
  const root = segments[0];
  const isCore = root === 'api' && segments.length >= 3;
  const isGroup = root === 'apis' && segments.length >= 4;
  if (!isCore && !isGroup) return nonResource(method, path);

  const group = isCore ? '' : (segments[1] ?? '');
  const version = (isCore ? segments[1] : segments[2]) ?? '';
  let rest = segments.slice(isCore ? 2 : 3);
  let verb = VERB_OF_METHOD[method] ?? method.toLowerCase();
  if (rest[0] === 'watch' && rest.length > 1) {
    rest = rest.slice(1);
    verb = 'watch';
  }
  let namespace = '';
  if (rest[0] === 'namespaces' && rest.length > 1) {
    namespace = rest[1] ?? '';
    if (rest.length > 2 && !NAMESPACE_SUBRESOURCES.has(rest[2] ?? '')) rest = rest.slice(2);
  }
  const [resource = '', name = '', subresource = '', ...tail] = rest;
  for (const word of [namespace, name]) {
    if (word.includes('/') || word === '.' || word === '..')
      throw errors.badRequest('a name may not contain "/"');
  }
  if (name === '') verb = collectionVerb(verb, query);
  else if (verb === 'get' && subresource === '' && queryBoolean(query.get('watch'))) verb = 'watch';
  return {
    isResource: true,
    path,
    verb,
    group,
    version,
    namespace,
    resource,
    subresource,
    name: name === '' ? nameFromSelector(verb, query) : name,
    rest: tail,
  };
}

function nonResource(method: string, path: string): RequestInfo {
  return {
    isResource: false,
    path,
    verb: method.toLowerCase(),
    group: '',
    version: '',
    namespace: '',
    resource: '',
    subresource: '',
    name: '',
    rest: [],
  };
}

function collectionVerb(verb: string, query: URLSearchParams): string {
  if (verb === 'get') return queryBoolean(query.get('watch')) ? 'watch' : 'list';
  if (verb === 'delete') return 'deletecollection';
  return verb;
}

/**
 * Returns the name from a `metadata.name=x` field selector, so that such a list is authorized like a get of
 * that object.
 */
function nameFromSelector(verb: string, query: URLSearchParams): string {
  if (verb !== 'list' && verb !== 'watch' && verb !== 'deletecollection') return '';
  const selector = query.get('fieldSelector') ?? '';
  if (!selector.includes('metadata.name')) return '';
  // Ignore an invalid selector, because the list handler reports it later.
  return attempt(() => parseFieldSelector(selector).exact('metadata.name')) ?? '';
}

function splitPath(path: string): string[] {
  const segments = path.split('/').filter((segment) => segment !== '');
  if (segments.length > PATH_SEGMENTS_MAX) throw errors.badRequest('the path has too many segments');
  try {
    return segments.map((segment) => decodeURIComponent(segment));
  } catch {
    throw errors.badRequest('the path is not valid percent-encoding');
  }
}

const LONG_RUNNING = new Set(['exec', 'attach', 'portforward', 'log', 'proxy']);

/**
 * Returns whether the request is long-running. Such requests use no flow control seats and ignore
 * `?timeout=`.
 */
export function isLongRunning({ verb, subresource }: RequestInfo): boolean {
  return verb === 'watch' || LONG_RUNNING.has(subresource);
}
