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

/**
 * Discovers the API server's resources, excluding subresources. Throws if the list of API groups cannot be
 * fetched.
 */
export async function discover(client: Pick<KubeClient, 'raw'>): Promise<Required<Discovery>> {
  const { resources, allVersions, failures } = await discoverResources((path) => client.raw('get', path));
  return { resources: resources.map(servedType), allVersions: allVersions.map(servedType), failures };
}

function servedType(found: DiscoveredResource): ServedType {
  const { group, version, apiVersion, resource, kind, namespaced, verbs, subresources } = found;
  const isScalable = subresources.includes('scale');
  return { group, version, apiVersion, resource, kind, namespaced, verbs: new Set(verbs), isScalable };
}

/**
 * Reports whether the error is a 404 without `details.name`. Such a 404 means that the API server does not
 * serve the resource in that version, so the object itself may still exist.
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
