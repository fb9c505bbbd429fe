/**
 * Creates the resources that an established definition serves: one for each version, with rules from the
 * version's schema.
 */
import {
  type CustomResourceDefinition,
  type CustomResourceDefinitionNames,
  type CustomResourceDefinitionVersion,
  errors,
  groupVersion,
  type KubeObject,
} from '@kubelab/api';
import {
  ATOMIC,
  addDefinition,
  compareVersions,
  type Definition,
  type Field,
  finalizerWarnings,
  type KindRules,
  type ScaleRules,
  type ServedResource,
  type ServedSubresource,
} from '@kubelab/api/server';
import type { ServedKind } from '../objects/served.ts';
import { printerOf } from './columns.ts';
import { converterOf } from './conversion.ts';
import type { CallWebhook } from './conversion-webhook.ts';
import { parseJsonPath, textOf } from './json-path.ts';
import { type Kind, openapiList, openapiSchema, selectableFieldsOf } from './openapi.ts';
import {
  isEmbedded,
  itemsOf,
  type Json,
  preservesUnknown,
  type Schema,
  schemaOf,
  valuesOf,
} from './schema.ts';
import { applySchemaDefaults, type ShapeOptions, shape } from './shape.ts';
import { validatorOf } from './validate-object.ts';

const VERBS = ['delete', 'deletecollection', 'get', 'list', 'patch', 'create', 'update', 'watch'];
const VIEW_VERBS = ['get', 'patch', 'update'];

/** Builds the resources that a CRD serves. `revision` is the CRD's revision. */
export function servedKind(
  crd: CustomResourceDefinition,
  revision: number,
  callWebhook: CallWebhook,
): ServedKind {
  const definitions = new Map<string, () => Definition>();
  const resources = crd.spec.versions
    .filter(({ served }) => served)
    .map((version) => servedVersion(crd, version, revision, definitions, callWebhook));
  return { resources, definitions };
}

function servedVersion(
  crd: CustomResourceDefinition,
  version: CustomResourceDefinitionVersion,
  revision: number,
  definitions: Map<string, () => Definition>,
  callWebhook: CallWebhook,
): ServedResource {
  const { group, scope } = crd.spec;
  const names = crd.status?.acceptedNames ?? crd.spec.names;
  const apiVersion = groupVersion(group, version.name);
  const schema = schemaOf(version);
  // Include the CRD's revision, so that `schemaName` changes whenever the schema does. The generation cannot
  // be used, because it can repeat after `kubelab reset`.
  const schemaName = `${apiVersion}/${names.kind}@${crd.metadata.uid}:${revision}`;
  const kind = { group, version: version.name, kind: names.kind };
  defineKind(definitions, schemaName, kind, schema, names, selectableFieldsOf(version));
  const subresources: ServedSubresource[] = [];
  if (version.subresources?.status !== undefined) {
    subresources.push({ name: 'status', ...kind, schema: schemaName, verbs: VIEW_VERBS });
  }
  if (version.subresources?.scale !== undefined) {
    subresources.push({
      name: 'scale',
      group: 'autoscaling',
      version: 'v1',
      kind: 'Scale',
      schema: 'Scale',
      verbs: VIEW_VERBS,
    });
  }
  return {
    group,
    version: version.name,
    apiVersion,
    resource: names.plural,
    kind: names.kind,
    listKind: names.listKind,
    namespaced: scope === 'Namespaced',
    singular: names.singular ?? names.kind.toLowerCase(),
    schema: schemaName,
    verbs: VERBS,
    shortNames: names.shortNames ?? [],
    categories: names.categories ?? [],
    subresources,
    storagePrefix: `/registry/${group}/${crd.spec.names.plural}`,
    isStored: true,
    hasStatus: version.subresources?.status !== undefined,
    hasScale: version.subresources?.scale !== undefined,
    rules: rulesOf(crd, version, schema),
    conversion: converterOf(crd, version.name, callWebhook),
    ...(version.deprecated === true
      ? { deprecation: version.deprecationWarning ?? deprecationOf(crd, version.name) }
      : {}),
  };
}

/**
 * Returns the deprecation warning for a version. The warning recommends a newer served version, if there is
 * one.
 */
function deprecationOf({ spec: { group, names, versions } }: CustomResourceDefinition, name: string): string {
  const [better] = versions
    .filter((one) => one.served && one.deprecated !== true && compareVersions(one.name, name) < 0)
    .map((one) => one.name)
    .sort(compareVersions);
  const text = `${groupVersion(group, name)} ${names.kind} is deprecated`;
  return better === undefined ? text : `${text}; use ${groupVersion(group, better)} ${names.kind}`;
}

type WithStatus = KubeObject & { status?: unknown };

function rulesOf(
  crd: CustomResourceDefinition,
  version: CustomResourceDefinitionVersion,
  schema: Schema,
): KindRules {
  const hasStatus = version.subresources?.status !== undefined;
  const validate = validatorOf(schema, version.subresources?.scale);
  return {
    isCustom: true,
    hasMergeKeys: false,
    allowsUnconditionalUpdate: false,
    acceptsAnyFinalizer: true,
    applyDefaults: (object) => applySchemaDefaults(schema, object),
    // Any change outside `metadata` increments the generation. That includes the status, unless the CRD has a
    // status subresource.
    desiredState: (object) => ({ ...object, metadata: null }),
    prepareForCreate: (object: WithStatus) => {
      if (crd.metadata.deletionTimestamp !== undefined) {
        const resource = { group: crd.spec.group, resource: crd.spec.names.plural };
        const why = 'create not allowed while custom resource definition is terminating';
        throw errors.forbidden(resource, object.metadata.name, why);
      }
      if (hasStatus) delete object.status;
    },
    subresources: { status: keepMetadata },
    statusIgnores: ['labels', 'annotations', 'finalizers', 'ownerReferences'],
    validate,
    validateStatus: validate,
    warnings: finalizerWarnings,
    printer: printerOf(version.additionalPrinterColumns),
    scale: scaleOf(version),
    fields: Object.fromEntries(
      (version.selectableFields ?? []).map(({ jsonPath }) => [jsonPath.slice(1), textAt(jsonPath)]),
    ),
  };
}

function scaleOf({ subresources }: CustomResourceDefinitionVersion): ScaleRules | undefined {
  const scale = subresources?.scale;
  if (scale === undefined) return undefined;
  const wanted = parseJsonPath(scale.specReplicasPath);
  const found = parseJsonPath(scale.statusReplicasPath);
  const selector = scale.labelSelectorPath ? textAt(scale.labelSelectorPath) : (): undefined => undefined;
  const numberOf = (values: unknown[] | undefined): number =>
    typeof values?.[0] === 'number' ? values[0] : 0;
  const path = scale.specReplicasPath.split('.').slice(1);
  return {
    read: (object) => ({
      wanted: numberOf(wanted?.(object)),
      found: numberOf(found?.(object)),
      selector: selector(object) ?? '',
    }),
    missingField: (object) => (wanted?.(object)[0] === undefined ? scale.specReplicasPath : undefined),
    write: (object, replicas) => {
      let at = object as unknown as Json;
      for (const name of path.slice(0, -1)) at = (at[name] ??= {}) as Json;
      at[path.at(-1) ?? ''] = replicas;
    },
  };
}

function textAt(jsonPath: string): (object: KubeObject) => string | undefined {
  const find = parseJsonPath(jsonPath);
  return (object) => {
    const value = find?.(object)[0];
    return value === undefined || value === null ? undefined : textOf(value);
  };
}

/** Restores the old metadata, because a write to a custom resource's `/status` must not change metadata. */
function keepMetadata(object: WithStatus, old: KubeObject): void {
  const { managedFields, resourceVersion } = object.metadata;
  object.metadata = { ...old.metadata, managedFields, resourceVersion };
  if (managedFields === undefined) delete object.metadata.managedFields;
  if (object.status === undefined) delete object.status;
}

const BUILT_IN_IDS = /^io\.k8s\.(api|apimachinery|apiextensions-apiserver|kube-aggregator)\./;

function defineKind(
  definitions: Map<string, () => Definition>,
  name: string,
  gvk: Kind,
  schema: Schema,
  { plural, listKind = `${gvk.kind}List` }: CustomResourceDefinitionNames,
  selectable: Json,
): void {
  const prefix = `${gvk.group.split('.').toReversed().join('.')}.${gvk.version}`;
  // The suffix keeps a custom kind from replacing a built-in type of the same name in OpenAPI documents.
  const suffix = BUILT_IN_IDS.test(prefix) ? '_v2' : '';
  const id = `${prefix}.${gvk.kind}${suffix}`;
  definitions.set(name, () => ({
    ...objectDefinition(definitions, name, schema, true),
    id,
    gvk,
    conform: (object, options?: ShapeOptions) => shape(schema, object, options),
    openapi: () => ({ schema: openapiSchema(schema, gvk, selectable), uses: ['ObjectMeta'] }),
  }));
  definitions.set(`${name}List`, () => ({
    ...EMPTY,
    name: `${name}List`,
    id: `${prefix}.${listKind}${suffix}`,
    gvk: { ...gvk, kind: listKind },
    openapi: () => ({
      schema: openapiList(id, gvk, { plural, listKind }, selectable),
      uses: [name, 'ListMeta'],
    }),
  }));
}

const EMPTY = {
  fields: new Map<string, Field>(),
  required: new Set<string>(),
  gvk: undefined,
  mapType: undefined,
};

/**
 * The field type for a value without a schema. Server-side apply tracks the owner of each object field in
 * such a value, and treats lists as atomic.
 */
const ANY: Field = {
  ...ATOMIC,
  type: 'map',
  get items(): Field {
    return ANY;
  },
};

/**
 * Converts a schema to the `Definition` that server-side apply uses to track field ownership. Nested
 * definitions are created on first use.
 */
function objectDefinition(
  definitions: Map<string, () => Definition>,
  name: string,
  schema: Schema,
  isResource: boolean,
): Definition {
  const fields = new Map<string, Field>();
  for (const [key, property] of Object.entries(schema.properties ?? {})) {
    fields.set(key, fieldOf(definitions, `${name}.${key}`, property));
  }
  if (isResource) {
    fields.set('apiVersion', { ...ATOMIC, type: 'string' }).set('kind', { ...ATOMIC, type: 'string' });
    fields.set('metadata', { ...ATOMIC, type: 'object', ref: 'ObjectMeta' });
  }
  const rest = preservesUnknown(schema) ? ANY : undefined;
  return { ...EMPTY, name, id: name, fields, mapType: mapTypeOf(schema), rest };
}

const mapTypeOf = (schema: Schema): Definition['mapType'] =>
  schema['x-kubernetes-map-type'] as Definition['mapType'];

function fieldOf(definitions: Map<string, () => Definition>, name: string, schema: Schema): Field {
  if (schema.type === 'array') {
    const items = itemsOf(schema);
    return {
      ...ATOMIC,
      type: 'array',
      items: items === undefined ? ATOMIC : fieldOf(definitions, `${name}[]`, items),
      listType: schema['x-kubernetes-list-type'] as Field['listType'],
      listMapKeys: schema['x-kubernetes-list-map-keys'] ?? [],
      keyDefaults: Object.fromEntries(
        Object.entries(items?.properties ?? {}).flatMap(([key, { default: value }]) =>
          value === undefined ? [] : [[key, value]],
        ),
      ),
    };
  }
  if (schema.type !== 'object' && !preservesUnknown(schema)) return ATOMIC;
  const values = valuesOf(schema);
  const mapType = mapTypeOf(schema);
  if (values !== undefined)
    return { ...ATOMIC, type: 'map', items: fieldOf(definitions, `${name}{}`, values), mapType };
  // If the schema has no properties, the value is treated as a map.
  if (schema.properties === undefined && !isEmbedded(schema))
    return preservesUnknown(schema) ? { ...ATOMIC, type: 'map', items: ANY, mapType } : ATOMIC;
  const make = (): Definition => objectDefinition(definitions, name, schema, isEmbedded(schema));
  addDefinition(name, make);
  // Record the definition, so that it is removed together with the kind's other definitions.
  definitions.set(name, make);
  return { ...ATOMIC, type: 'object', ref: name, mapType };
}
