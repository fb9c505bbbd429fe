import type { ObjectMeta } from './generated/types.ts';

/** The fields common to all stored objects. */
export interface KubeObject {
  apiVersion?: string | undefined;
  kind?: string | undefined;
  metadata: ObjectMeta;
}

/** The metadata of a template or of an object that does not exist yet, in which every field is optional. */
export type NewMeta = { [K in keyof ObjectMeta]?: ObjectMeta[K] | undefined };

/**
 * The input for creating an object. The server fills in the metadata, and ignores the status of kinds with a
 * status subresource.
 */
export type NewObject<T> = Omit<T, 'metadata' | 'status'> & { metadata: NewMeta } & (T extends {
    status?: infer S;
  }
    ? { status?: S | undefined }
    : unknown);

export interface KubeList<T> {
  items: T[];
  metadata: {
    resourceVersion: string;
    continue?: string | undefined;
    remainingItemCount?: number | undefined;
    shardInfo?: { selector: string } | undefined;
  };
}

/**
 * Identifies a resource and the TypeScript type of its objects: `client.list(Pod)` returns a list of Pods.
 */
export interface ResourceType<T extends KubeObject = KubeObject> {
  /** Empty for the core group. */
  readonly group: string;
  readonly version: string;
  /** `v1`, `apps/v1`. */
  readonly apiVersion: string;
  /** The plural resource name, as used in URL paths. */
  readonly resource: string;
  readonly kind: string;
  readonly namespaced: boolean;
  /** Never set. It only carries the type `T`. */
  readonly _type?: T;
}

export function resourceType<T extends KubeObject>(
  group: string,
  version: string,
  resource: string,
  kind: string,
  namespaced: boolean,
): ResourceType<T> {
  return { group, version, apiVersion: groupVersion(group, version), resource, kind, namespaced };
}

/** Joins a group and a version into an `apiVersion`, such as `apps/v1`, or just `v1` for the core group. */
export function groupVersion(group: string, version: string): string {
  return group === '' ? version : `${group}/${version}`;
}

/** Converts `apps/v1` to `{ group: 'apps', version: 'v1' }`; the core group is empty. */
export function parseGroupVersion(apiVersion: string): { group: string; version: string } {
  const slash = apiVersion.indexOf('/');
  if (slash === -1) return { group: '', version: apiVersion };
  return { group: apiVersion.slice(0, slash), version: apiVersion.slice(slash + 1) };
}
