/**
 * Handles several versions of a built-in kind: one is stored, and the others are converted from it. Defaults,
 * validation and columns use the stored version, so there is only one set of rules for each kind.
 */
import type { KubeObject } from '@kubelab/api';
import {
  applyDefaults,
  compareVersions,
  conform,
  type Conversion,
  everyResource,
  type KindRules,
  prepareForCreate,
  prepareForUpdate,
  replaceAll,
  type ServedResource,
  tableOf,
  validate,
  type VersionConversion,
  warningsFor,
} from '@kubelab/api/server';

/** Maps a resource to the resource of another API group that it is stored as. */
const STORED_AS: Readonly<Record<string, string>> = { 'events.k8s.io/v1/events': 'v1/events' };

const nameOf = ({ apiVersion, resource }: ServedResource): string => `${apiVersion}/${resource}`;

/** Adds a conversion to each resource that is not served in its storage version. */
export function withStoredVersions(enabled: readonly ServedResource[]): readonly ServedResource[] {
  return enabled.flatMap((resource) => {
    const stored = storedVersionOf(resource);
    if (stored === resource) return [resource];
    const conversion = conversionOf(resource, stored);
    return [
      {
        ...resource,
        conversion: versionConversion(conversion, stored.apiVersion),
        rules: rulesThrough(resource, stored, conversion),
      },
    ];
  });
}

/** Converts an object of a built-in kind from any version to the storage version. */
export function toStoredVersion(resource: ServedResource, object: KubeObject): KubeObject {
  const stored = storedVersionOf(resource);
  return stored === resource ? object : conversionOf(resource, stored).toStored(object);
}

function conversionOf(resource: ServedResource, stored: ServedResource): Conversion {
  return resource.rules.conversions?.[resource.apiVersion] ?? sameShape(resource, stored);
}

/**
 * Returns the storage version of a resource, which is its highest-priority version. That version is used even
 * if it is not served, because the storage version must not depend on a flag.
 */
export function storedVersionOf(resource: ServedResource): ServedResource {
  const other = STORED_AS[nameOf(resource)];
  const versions = everyResource
    .filter((one) => (other === undefined ? isSameResource(one, resource) : nameOf(one) === other))
    .sort((a, b) => compareVersions(a.version, b.version));
  return versions[0] ?? resource;
}

const isSameResource = (a: ServedResource, b: ServedResource): boolean =>
  a.group === b.group && a.resource === b.resource;

/** Returns the conversion between two versions that differ only in name. */
function sameShape(resource: ServedResource, stored: ServedResource): Conversion {
  const named = (to: ServedResource, object: KubeObject): KubeObject => ({
    ...(conform(to.schema, object).object as unknown as KubeObject),
    kind: to.kind,
    apiVersion: to.apiVersion,
  });
  return { fromStored: (object) => named(resource, object), toStored: (object) => named(stored, object) };
}

function versionConversion(conversion: Conversion, storedApiVersion: string): VersionConversion {
  return {
    storedApiVersion,
    sinceRevision: 0,
    fromStored: (objects) => objects.map((object) => conversion.fromStored(object)),
    toStored: (object) => conversion.toStored(object),
  };
}

/**
 * Returns the kind's rules for this API version. Each rule that inspects an object first converts the object
 * to the storage version.
 */
function rulesThrough({ rules }: ServedResource, stored: ServedResource, conversion: Conversion): KindRules {
  const toStored = (object: KubeObject): KubeObject => conversion.toStored(structuredClone(object));
  /** Converts the object to the storage version, applies `change`, and converts the result back in place. */
  const through = (object: KubeObject, change: (object: KubeObject) => void): void => {
    const other = toStored(object);
    change(other);
    replaceAll(object, conversion.fromStored(other));
  };
  const validateStored: KindRules['validate'] = (object, old, subresource, options) => [
    ...((old === undefined ? conversion.validateNew?.(object) : conversion.validateUpdate?.(object, old)) ??
      []),
    ...validate(stored, toStored(object), old && toStored(old), subresource, options),
  ];
  const prepareStored = (object: KubeObject, old: KubeObject, subresource?: string): void =>
    through(object, (other) => prepareForUpdate(stored, other, toStored(old), subresource));
  return {
    ...rules,
    // Skip the checks for invalid finalizers and a missing spec here. They run when the object is validated
    // in its storage version.
    acceptsAnyFinalizer: true,
    needsSpec: false,
    applyDefaults: (object) => through(object, (other) => applyDefaults(stored, other)),
    ...(rules.desiredState !== undefined && {
      desiredState: (object) => rules.desiredState?.(toStored(object)),
    }),
    prepareForCreate: (object) => through(object, (other) => prepareForCreate(stored, other)),
    prepareForUpdate: prepareStored,
    subresources: { status: (object, old) => prepareStored(object, old, 'status') },
    validate: validateStored,
    validateStatus: validateStored,
    warnings: (object, old) => warningsFor(stored, toStored(object), old && toStored(old)),
    printer: {
      columns: tableOf(stored, [], { nowMs: 0 }).columnDefinitions,
      cells: (object, nowMs) => tableOf(stored, [toStored(object)], { nowMs }).rows[0]?.cells ?? [],
    },
  };
}
