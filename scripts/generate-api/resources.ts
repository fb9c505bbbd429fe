import { compareText } from '@kubelab/component-base/text';
import { GATED_SUBRESOURCES, STORAGE_PREFIXES } from './served.ts';
import type { SourceFile } from './sources.ts';
import { type GroupVersionKind, kindName, type Operation, type Swagger } from './swagger.ts';

/** One row of `generated/resources.json`. `schema` is filled in once definitions have their short names. */
export interface Resource {
  group: string;
  version: string;
  plural: string;
  singular: string;
  kind: string;
  schema: string;
  namespaced: boolean;
  verbs: string[];
  shortNames: string[];
  categories: string[];
  /** The key prefix under `/registry/`. */
  storage: string;
  subresources: Subresource[];
}

export interface Subresource {
  name: string;
  group: string;
  version: string;
  kind: string;
  /**
   * Absent for the options kinds of connect subresources, such as `PodExecOptions`. Those options are sent as
   * query parameters, so there is no request body.
   */
  schema?: string;
  verbs: string[];
}

const PATH = /^\/(?:api\/(?<core>v1)|apis\/(?<group>[^/]+)\/(?<version>[^/]+))\/(?<rest>.+)$/;
const NAMESPACED = 'namespaces/{namespace}/';

/** Maps an HTTP method or action in the OpenAPI spec to the verb used in discovery and RBAC. */
const VERBS: Readonly<Record<string, string>> = {
  delete: 'delete',
  deletecollection: 'deletecollection',
  get: 'get',
  list: 'list',
  patch: 'patch',
  post: 'create',
  put: 'update',
};

/** A resource in a discovery document, which has the facts that the OpenAPI specification lacks. */
interface Discovered {
  readonly name: string;
  readonly kind: string;
  readonly shortNames?: string[];
  readonly categories?: string[];
}

/** Returns the resources in the discovery documents, keyed by names such as `apps/v1 Deployment`. */
function readDiscovery(files: readonly SourceFile[]): Map<string, Discovered> {
  return new Map(
    files.flatMap(({ text }) => {
      const { groupVersion, resources } = JSON.parse(text) as {
        groupVersion: string;
        resources: Discovered[];
      };
      return resources
        .filter(({ name }) => !name.includes('/'))
        .map((r) => [`${groupVersion} ${r.kind}`, r] as const);
    }),
  );
}

/** Collects all resources and their subresources from the paths. */
export function readResources(swagger: Swagger, discovery: readonly SourceFile[]): Resource[] {
  const discovered = readDiscovery(discovery);
  const found = new Map<string, Resource>();
  const subresources: [owner: string, Subresource][] = [];

  for (const [path, operations] of Object.entries(swagger.paths)) {
    const groups = PATH.exec(path)?.groups;
    if (groups === undefined || path.includes('/watch/') || path.includes('{path}')) continue;
    const group = groups['group'] ?? '';
    const version = groups['core'] ?? groups['version'] ?? '';

    const gvk = Object.values(operations).find((o) => o['x-kubernetes-group-version-kind'] !== undefined);
    const kind = gvk?.['x-kubernetes-group-version-kind'];
    if (kind === undefined) continue;

    const rest = groups['rest'] ?? '';
    const isInNamespace = rest.startsWith(NAMESPACED);
    const [plural = '', , ...sub] = (isInNamespace ? rest.slice(NAMESPACED.length) : rest).split('/');
    const key = `${group}/${version}/${plural}`;
    if (GATED_SUBRESOURCES.includes([plural, ...sub].join('/'))) continue;
    if (sub.length > 0) {
      subresources.push([key, subresourceOf(sub.join('/'), kind, operations)]);
      continue;
    }
    const resource = found.get(key) ?? newResource(kind, plural, discovered.get(kindName(kind)));
    resource.namespaced ||= isInNamespace;
    resource.verbs = [...new Set([...resource.verbs, ...verbsOf(operations)])].sort();
    found.set(key, resource);
  }

  for (const [owner, subresource] of subresources) found.get(owner)?.subresources.push(subresource);
  return [...found.values()].sort(byGroupVersionPlural);
}

function newResource(gvk: GroupVersionKind, plural: string, discovered: Discovered | undefined): Resource {
  if (discovered === undefined) throw new Error(`${kindName(gvk)} is in no discovery document`);
  const { group, version, kind } = gvk;
  const key = group === '' ? plural : `${group}/${plural}`;
  return {
    group,
    version,
    plural,
    singular: kind.toLowerCase(),
    kind,
    schema: '',
    namespaced: false,
    verbs: [],
    shortNames: discovered.shortNames ?? [],
    categories: discovered.categories ?? [],
    storage: STORAGE_PREFIXES[key] ?? plural,
    subresources: [],
  };
}

function verbsOf(operations: Readonly<Record<string, Operation>>): string[] {
  const verbs = Object.values(operations).flatMap((o) => VERBS[o['x-kubernetes-action'] ?? ''] ?? []);
  // Resources that can be listed but not created are computed on request, so they cannot be watched.
  return verbs.includes('list') && verbs.includes('create') ? [...verbs, 'watch'] : verbs;
}

function subresourceOf(
  name: string,
  { group, version, kind }: GroupVersionKind,
  operations: Readonly<Record<string, Operation>>,
): Subresource {
  const verbs = Object.entries(operations).flatMap(([method, operation]) => {
    const action = operation['x-kubernetes-action'];
    if (action === undefined) return [];
    // Connect subresources (`exec`, `proxy`) are authorized by HTTP method.
    return VERBS[action === 'connect' ? method : action] ?? [];
  });
  return { name, group, version, kind, verbs: [...new Set(verbs)].sort() };
}

function byGroupVersionPlural(a: Resource, b: Resource): number {
  return (
    compareText(a.group, b.group) || compareText(a.version, b.version) || compareText(a.plural, b.plural)
  );
}
