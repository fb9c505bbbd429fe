import { type CustomResourceDefinition, isConditionTrue, qualifiedResource } from '@kubelab/api';
import type { KubeClient } from '@kubelab/client';
import { errorMessage } from '@kubelab/component-base';
import { discover, type ServedType } from '@kubelab/controller-manager/discovery';
import {
  isUsersObject,
  isUsersResource,
  withoutManagedEndpoints,
  withoutUnusedGateways,
} from './cluster-objects.ts';
import type { Manifest } from './manifest.ts';

const PAGE = 500;

export interface FoundObject {
  readonly object: Manifest;
  /** The plural name, such as `deployments`. */
  readonly resource: string;
}

type Reader = Pick<KubeClient, 'raw'>;

/** Reads all objects that users created, of every kind that the API serves. */
export async function readUsersObjects(client: Reader) {
  const { allVersions, failures } = await discover(client);
  const problems = failures.map(({ groupVersion, message }) => `${groupVersion}: ${message}`);
  const all: FoundObject[] = [];
  const exportable = allVersions.filter(
    (type) => type.verbs.has('list') && type.verbs.has('create') && isUsersResource(type),
  );
  const versionsOf = Map.groupBy(exportable, qualifiedResource);
  for (const versions of versionsOf.values()) {
    try {
      for (const each of await listInAnyVersion(client, versions)) all.push(each);
    } catch (error) {
      problems.push(errorMessage(error));
    }
  }
  const objects = all.map(({ object }) => object);
  problems.push(...unreadDefinitions(objects, new Set(versionsOf.keys())));
  const users = new Set(withoutUnusedGateways(withoutManagedEndpoints(objects).filter(isUsersObject)));
  return {
    found: all.filter(({ object }) => users.has(object)),
    /** Objects that the cluster or a controller created, or that are being deleted. */
    skipped: all.filter(({ object }) => !users.has(object)),
    /** Resources that could not be read, each with the reason. */
    failures: problems,
  };
}

/**
 * If a conversion webhook is down, the objects can often still be read in the version in which they are
 * stored.
 */
async function listInAnyVersion(client: Reader, versions: readonly ServedType[]): Promise<FoundObject[]> {
  const problems: string[] = [];
  for (const type of versions) {
    try {
      return (await listAll(client, type)).map((object) => ({ object, resource: type.resource }));
    } catch (error) {
      problems.push(`${type.resource} of ${type.apiVersion}: ${errorMessage(error)}`);
    }
  }
  throw new Error(problems.join('; '));
}

/**
 * Returns a message for each established CRD that has no served version. Such a CRD may still have objects in
 * etcd, but they cannot be read through the API.
 */
function unreadDefinitions(objects: readonly Manifest[], read: ReadonlySet<string>): string[] {
  return objects
    .filter(
      ({ apiVersion, metadata }) => apiVersion === 'apiextensions.k8s.io/v1' && !read.has(metadata.name),
    )
    .filter(({ metadata, status }) => {
      const { conditions } = (status ?? {}) as NonNullable<CustomResourceDefinition['status']>;
      return isConditionTrue(conditions, 'Established') && metadata.deletionTimestamp === undefined;
    })
    .map(({ metadata }) => `${metadata.name}: no version is served, so its objects cannot be read`);
}

async function listAll(client: Reader, type: ServedType): Promise<Manifest[]> {
  const base = type.group === '' ? '/api/v1' : `/apis/${type.apiVersion}`;
  const objects: Manifest[] = [];
  let next = '';
  do {
    const query = `limit=${PAGE}${next === '' ? '' : `&continue=${encodeURIComponent(next)}`}`;
    const list = await client.raw<{
      readonly metadata: { readonly continue?: string };
      readonly items: readonly Manifest[];
    }>('get', `${base}/${type.resource}?${query}`);
    // List items have no `kind` field, so it is added here.
    objects.push(...list.items.map((item) => ({ ...item, apiVersion: type.apiVersion, kind: type.kind })));
    next = list.metadata.continue ?? '';
  } while (next !== '');
  return objects;
}
