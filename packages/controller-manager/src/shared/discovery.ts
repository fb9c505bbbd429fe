import {
  type APIGroupList,
  type APIResourceList,
  type KubeObject,
  parseGroupVersion,
  type ResourceType,
} from '@kubelab/api';
import type { KubeClient } from '@kubelab/client';
import { errorMessage } from '@kubelab/component-base';

/** A resource that the API server serves, in its preferred version. */
export interface ServedType extends ResourceType {
  readonly verbs: ReadonlySet<string>;
  /** Whether it has the subresource `scale`. */
  readonly isScalable?: boolean;
}

export interface Discovery {
  readonly resources: readonly ServedType[];
  /** Group versions whose discovery has failed, with the error. Their resources are unknown, not absent. */
  readonly failures: readonly { readonly groupVersion: string; readonly message: string }[];
}

/** Asks the API server for its resources, without subresources. Throws if not even the list of groups is available. */
export async function discover(client: KubeClient): Promise<Discovery> {
  const { groups } = await client.raw<APIGroupList>('get', '/apis');
  const versions = [
    'v1',
    ...groups.map((group) => preferredOf(group)).filter((version) => version !== undefined),
  ];
  const resources: ServedType[] = [];
  const failures: { groupVersion: string; message: string }[] = [];
  await Promise.all(
    versions.map(async (apiVersion) => {
      try {
        const path = apiVersion === 'v1' ? '/api/v1' : `/apis/${apiVersion}`;
        const list = await client.raw<APIResourceList>('get', path);
        resources.push(...served(apiVersion, list));
      } catch (error) {
        failures.push({ groupVersion: apiVersion, message: errorMessage(error) });
      }
    }),
  );
  return { resources, failures };
}

function preferredOf(group: APIGroupList['groups'][number]): string | undefined {
  return group.preferredVersion?.groupVersion ?? group.versions[0]?.groupVersion;
}

function served(apiVersion: string, list: APIResourceList): ServedType[] {
  const { group, version } = parseGroupVersion(apiVersion);
  return list.resources
    .filter(({ name }) => !name.includes('/'))
    .map(({ name, kind, namespaced, verbs }) => ({
      group,
      version,
      apiVersion,
      resource: name,
      kind,
      namespaced,
      verbs: new Set(verbs),
      isScalable: list.resources.some((other) => other.name === `${name}/scale`),
    }));
}

const PAGE_ITEMS = 500;

/** All objects of a served type, read from the server page by page. */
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
