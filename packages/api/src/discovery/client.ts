/**
 * The client side of discovery. It does no I/O of its own and has no runtime imports, so it also runs in a
 * browser.
 */
import { errorMessage } from '@kubelab/component-base/errors';
import type { APIGroupList, APIResourceList } from '../generated/types.ts';
import type { ResourceType } from '../meta.ts';

/** One resource in one API version. */
export interface DiscoveredResource extends ResourceType {
  readonly singularName: string;
  readonly shortNames: readonly string[];
  readonly verbs: readonly string[];
  /** The subresource names, such as `status` and `scale`. They can differ between versions of a resource. */
  readonly subresources: readonly string[];
}

export interface DiscoveryFailure {
  readonly groupVersion: string;
  readonly message: string;
}

export interface DiscoveredResources {
  /**
   * Each resource once, in its most preferred version. The core group comes first, then the other groups in
   * the server's order.
   */
  readonly resources: readonly DiscoveredResource[];
  /** Like `resources`, but with one entry for each version of a resource. Preferred versions come first. */
  readonly allVersions: readonly DiscoveredResource[];
  /** Group versions that could not be read. They may have resources that are missing from this result. */
  readonly failures: readonly DiscoveryFailure[];
}

/**
 * Fetches the JSON at an API path. A rejected promise and an `undefined` result are both treated as failures.
 */
export type ReadDiscovery = (path: string) => Promise<unknown>;

/**
 * Reads every version of every group, because a resource need not exist in its group's preferred version.
 * Rejects only if the list of groups cannot be read.
 */
export async function discoverResources(read: ReadDiscovery): Promise<DiscoveredResources> {
  const list = (await read('/apis')) as Partial<APIGroupList> | undefined;
  if (!Array.isArray(list?.groups)) throw new Error('the server did not return a list of API groups');
  const groupVersions = new Set([
    'v1',
    ...list.groups.flatMap(({ preferredVersion, versions }) =>
      [preferredVersion ?? [], versions ?? []].flat().map(({ groupVersion }) => groupVersion),
    ),
  ]);
  const answers = await Promise.all([...groupVersions].map((each) => readGroupVersion(read, each)));
  const allVersions = answers.filter((answer) => Array.isArray(answer)).flat();
  const best = new Map<string, DiscoveredResource>();
  for (const each of allVersions) {
    const key = `${each.resource}.${each.group}`;
    if (!best.has(key)) best.set(key, each);
  }
  const failures = answers.filter((answer) => 'message' in answer);
  return { resources: [...best.values()], allVersions, failures };
}

async function readGroupVersion(
  read: ReadDiscovery,
  apiVersion: string,
): Promise<DiscoveredResource[] | DiscoveryFailure> {
  const [version = '', group = ''] = apiVersion.split('/').reverse();
  try {
    const list = await read(group === '' ? `/api/${version}` : `/apis/${apiVersion}`);
    if (typeof list !== 'object' || list === null || !('resources' in list))
      throw new Error('the server did not return a list of resources');
    // `resources` can be null, because that is how Go encodes a nil slice.
    const entries = (list.resources ?? []) as APIResourceList['resources'];
    return entries
      .filter(({ name }) => !name.includes('/'))
      .map(({ name, kind, namespaced, singularName, shortNames, verbs }) => ({
        group,
        version,
        apiVersion,
        resource: name,
        kind,
        namespaced,
        singularName: singularName || kind.toLowerCase(),
        shortNames: shortNames ?? [],
        verbs: verbs ?? [],
        subresources: entries
          .filter((other) => other.name.startsWith(`${name}/`))
          .map((other) => other.name.slice(name.length + 1)),
      }));
  } catch (error) {
    return { groupVersion: apiVersion, message: errorMessage(error) };
  }
}
