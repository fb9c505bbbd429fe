/**
 * The scheme: all served resources and their names. They come from `generated/resources.json`, which is
 * generated from upstream's OpenAPI document.
 */
import { deprecationOf } from './deprecated-versions.ts';
import rows from './generated/resources.json' with { type: 'json' };
import type { KindRules } from './kind-rules.ts';
import { rulesOf } from './kinds/index.ts';
import { groupVersion, type KubeObject, type ResourceType } from './meta.ts';

export interface ServedResource extends ResourceType {
  /** The singular name, such as `pod`, which kubectl also accepts. */
  readonly singular: string;
  /** The kind of a list. By default, it is the kind followed by `List`. */
  readonly listKind?: string | undefined;
  /** The name of the definition in the schema table, used for decoding, patches and OpenAPI. */
  readonly schema: string;
  readonly verbs: readonly string[];
  readonly shortNames: readonly string[];
  /** The resource's categories. For example, `kubectl get all` lists the resources in the category `all`. */
  readonly categories: readonly string[];
  readonly subresources: readonly ServedSubresource[];
  /**
   * The etcd key prefix, such as `/registry/pods`. Keys are `<prefix>/<namespace>/<name>`, or
   * `<prefix>/<name>` for cluster-scoped objects.
   */
  readonly storagePrefix: string;
  /** False for virtual resources such as reviews and bindings, which are never stored. */
  readonly isStored: boolean;
  readonly hasStatus: boolean;
  readonly hasScale: boolean;
  /** The warning that clients get if the version is deprecated. */
  readonly deprecation?: string | undefined;
  readonly rules: KindRules;
  /** Absent if all objects are stored in this version. */
  readonly conversion?: VersionConversion | undefined;
}

/** Converts between the served version and the stored versions. */
export interface VersionConversion {
  /** Converts stored objects to this version. */
  fromStored(objects: readonly KubeObject[]): readonly KubeObject[] | Promise<readonly KubeObject[]>;
  toStored(object: KubeObject): KubeObject | Promise<KubeObject>;
  /** Objects written before this revision follow an older schema, regardless of their apiVersion. */
  readonly sinceRevision: number;
  /** The current storage version. */
  readonly storedApiVersion?: string | undefined;
  /**
   * Whether a webhook does the conversion. Webhook results are not cached, so that readers notice when the
   * webhook fails or changes.
   */
  readonly asksWebhook?: boolean | undefined;
}

export interface ServedSubresource {
  readonly name: string;
  /**
   * The API group of the subresource's body, which may differ from the parent's: a Deployment's `scale` is an
   * `autoscaling/v1 Scale`.
   */
  readonly group: string;
  readonly version: string;
  readonly kind: string;
  /**
   * The body's schema definition. Undefined for subresources such as `exec` and `proxy`, which take query
   * parameters instead of an object.
   */
  readonly schema: string | undefined;
  readonly verbs: readonly string[];
}

/** All resources of the published API in every version, sorted by group, version and plural. */
export const everyResource: readonly ServedResource[] = rows.map((row): ServedResource => {
  const subresources = row.subresources.map((s): ServedSubresource => ({ ...s, schema: s.schema }));
  const has = (name: string): boolean => subresources.some((s) => s.name === name);
  return {
    group: row.group,
    version: row.version,
    apiVersion: groupVersion(row.group, row.version),
    resource: row.plural,
    kind: row.kind,
    namespaced: row.namespaced,
    singular: row.singular,
    schema: row.schema,
    verbs: row.verbs,
    shortNames: row.shortNames,
    categories: row.categories,
    subresources,
    storagePrefix: `/registry/${row.storage}`,
    isStored: row.verbs.includes('watch'),
    hasStatus: has('status'),
    hasScale: has('scale'),
    deprecation: deprecationOf(row),
    rules: rulesOf({ group: row.group, resource: row.plural }),
  };
});

/** Alpha and beta versions are only served if they are enabled (`--runtime-config`). */
export function isPreview({ version }: Pick<ServedResource, 'version'>): boolean {
  return /alpha|beta/.test(version);
}

/** The resources that are served by default, in the version in which they are stored. */
export const resources: readonly ServedResource[] = everyResource.filter(
  (resource) => !isPreview(resource) && resource.rules.conversions?.[resource.apiVersion] === undefined,
);

const byPlural = new Map(everyResource.map((r) => [`${r.apiVersion}/${r.resource}`, r]));
const byKind = new Map(everyResource.map((r) => [`${r.apiVersion}/${r.kind}`, r]));

/** Finds a resource by the elements of a path: `findResource('apps', 'v1', 'deployments')`. */
export function findResource(group: string, version: string, plural: string): ServedResource | undefined {
  return byPlural.get(`${groupVersion(group, version)}/${plural}`);
}

/** Finds a resource by the fields of an object: `kindFor('apps/v1', 'Deployment')`. */
export function kindFor(apiVersion: string, kind: string): ServedResource | undefined {
  return byKind.get(`${apiVersion}/${kind}`);
}

/** Returns an object's etcd key. */
export function storageKey(resource: ServedResource, namespace: string | undefined, name: string): string {
  if (!resource.namespaced) return `${resource.storagePrefix}/${name}`;
  return `${resource.storagePrefix}/${namespace ?? ''}/${name}`;
}
