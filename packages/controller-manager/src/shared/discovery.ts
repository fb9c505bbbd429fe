import { isStatus, type KubeObject, type ResourceType } from '@kubelab/api';
import { type DiscoveredResource, type DiscoveryFailure, discoverResources } from '@kubelab/api/discovery';
import type { KubeClient } from '@kubelab/client';

/** A resource that the API server serves, in one version. */
export interface ServedType extends ResourceType {
  readonly verbs: ReadonlySet<string>;
  /** Whether it has the subresource `scale`. */
  readonly isScalable?: boolean;
}

export interface Discovery {
  /** One entry per resource, in the most preferred version that serves it. */
  readonly resources: readonly ServedType[];
  /** One entry per resource and version, with preferred versions first. */
  readonly allVersions?: readonly ServedType[];
  /** Group versions whose discovery has failed, with the error. Their resources are unknown, not absent. */
  readonly failures: readonly DiscoveryFailure[];
}

/** Discovers the API server's resources, excluding subresources. Throws if the list of API groups cannot be fetched. */
export async function discover(client: Pick<KubeClient, 'raw'>): Promise<Required<Discovery>> {
  const { resources, allVersions, failures } = await discoverResources((path) => client.raw('get', path));
  return { resources: resources.map(servedType), allVersions: allVersions.map(servedType), failures };
}

/** Repeats discovery without reading the API groups again that have not changed. */
export class DiscoveryCache {
  readonly #client: Pick<KubeClient, 'raw'>;
  /** The responses by path, for each API group. */
  readonly #groups = new Map<string, Map<string, unknown>>();

  constructor(client: Pick<KubeClient, 'raw'>) {
    this.#client = client;
  }

  /** Makes the next discovery read this group again, or all groups. */
  forget(group?: string): void {
    if (group === undefined) this.#groups.clear();
    else this.#groups.delete(group);
  }

  discover(): Promise<Required<Discovery>> {
    return discover({ raw: <R>(_verb: string, path: string) => this.#read(path) as Promise<R> });
  }

  async #read(path: string): Promise<unknown> {
    const group = /^\/apis\/([^/]+)\//.exec(path)?.[1];
    if (group === undefined) return this.#client.raw('get', path);
    // If the group is forgotten during the request, the response goes to a map that is no longer used.
    const responses = this.#groups.get(group) ?? new Map<string, unknown>();
    this.#groups.set(group, responses);
    if (!responses.has(path)) responses.set(path, await this.#client.raw('get', path));
    return responses.get(path);
  }
}

function servedType(found: DiscoveredResource): ServedType {
  const { group, version, apiVersion, resource, kind, namespaced, verbs, subresources } = found;
  const isScalable = subresources.includes('scale');
  return { group, version, apiVersion, resource, kind, namespaced, verbs: new Set(verbs), isScalable };
}

/**
 * Reports whether the error is a 404 without `details.name`. Such a 404 means that the API server does not serve the resource in that
 * version, so the object itself may still exist.
 */
export function isNotServed(error: unknown): boolean {
  return isStatus(error, 'NotFound') && !error.status.details?.name;
}

const PAGE_ITEMS = 500;

/** Yields all objects of a resource, using paginated list requests. */
export async function* objectsOf(
  client: KubeClient,
  type: ServedType,
  namespace?: string,
): AsyncIterable<KubeObject> {
  let next: string | undefined;
  do {
    const page = await client.list(type, { namespace, limit: PAGE_ITEMS, continue: next });
    yield* page.items;
    next = page.metadata.continue;
  } while (next);
}
