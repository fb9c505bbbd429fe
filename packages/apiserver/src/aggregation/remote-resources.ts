import type { APIService } from '@kubelab/api';
import type { Ask } from './backends.ts';

interface RemoteResource {
  readonly name: string;
  readonly kind: string;
  readonly [field: string]: unknown;
}

interface DiscoveryList {
  readonly items?: readonly {
    readonly metadata?: { readonly name?: string };
    readonly versions?: readonly { readonly version?: string; readonly resources?: readonly object[] }[];
  }[];
}

const AGGREGATED = 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList';
const NO_KIND = { group: '', version: '', kind: '' };

/**
 * Returns the resources of an aggregated API server in the format of aggregated discovery, or undefined if it
 * does not list them. `legacy` is its response to `GET /apis/<group>/<version>`. If that is not a resource
 * list, its own aggregated discovery document is used.
 */
export async function remoteResources(
  { spec }: APIService,
  legacy: unknown,
  ask: Ask,
): Promise<readonly object[] | undefined> {
  const { group = '', version = '' } = spec;
  const { resources } = (legacy ?? {}) as { resources?: RemoteResource[] };
  if (resources !== undefined) return fromLegacy(group, version, resources);
  const { items } = ((await ask('/apis', { accept: AGGREGATED })).json ?? {}) as DiscoveryList;
  const found = items
    ?.find(({ metadata }) => metadata?.name === group)
    ?.versions?.find((one) => one.version === version);
  return found && (found.resources ?? []).map((resource) => ({ responseKind: NO_KIND, ...resource }));
}

function fromLegacy(group: string, version: string, resources: readonly RemoteResource[]): object[] {
  const isPart = ({ name }: RemoteResource): boolean => name.includes('/');
  const kindOf = (resource: RemoteResource): object => ({
    group: resource['group'] ?? group,
    version: resource['version'] ?? version,
    kind: resource.kind,
  });
  return resources
    .filter((resource) => !isPart(resource))
    .map((resource) => {
      const subresources = resources
        .filter(({ name }) => name.startsWith(`${resource.name}/`))
        .map((part) => ({
          subresource: part.name.slice(resource.name.length + 1),
          responseKind: kindOf(part),
          verbs: part['verbs'],
        }));
      return {
        resource: resource.name,
        responseKind: kindOf(resource),
        scope: resource['namespaced'] === true ? 'Namespaced' : 'Cluster',
        singularResource: resource['singularName'] ?? '',
        verbs: resource['verbs'],
        ...(resource['shortNames'] === undefined ? {} : { shortNames: resource['shortNames'] }),
        ...(resource['categories'] === undefined ? {} : { categories: resource['categories'] }),
        ...(subresources.length === 0 ? {} : { subresources }),
      };
    });
}
