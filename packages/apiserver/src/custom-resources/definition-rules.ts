/** The rules for CustomResourceDefinitions: fields that the server sets, and validation. */
import { CustomResourceDefinition, qualifiedResource } from '@kubelab/api';
import type { KindRules, ServedResource } from '@kubelab/api/server';
import { CLEANUP_FINALIZER, withCondition } from './conditions.ts';
import { isKnownFormat } from './formats.ts';
import { itemsOf, type Schema } from './schema.ts';
import { innerOf, rootPlace } from './schema-places.ts';
import { validateDefinition, validateDefinitionStatus } from './validate-definition.ts';

const definitionRules: KindRules<CustomResourceDefinition> = {
  applyDefaults,
  firstStatus: () => ({ acceptedNames: { plural: '', kind: '' }, storedVersions: [] }),
  prepareForCreate: rememberStorage,
  prepareForUpdate: rememberStorage,
  deletion: { mark: markDefinition },
  warnings: (crd, old) => schemaWarnings(crd).difference(schemaWarnings(old)),
  validate: validateDefinition,
  validateStatus: validateDefinitionStatus,
};

/**
 * Marks the CRD as terminating and adds the cleanup finalizer, which the controller removes once all custom
 * objects are deleted.
 */
function markDefinition(crd: CustomResourceDefinition, deletionTimestamp: string): CustomResourceDefinition {
  const finalizers = [...new Set([...(crd.metadata.finalizers ?? []), CLEANUP_FINALIZER])];
  const message = 'CustomResourceDefinition marked for deletion; CustomResource deletion will begin soon';
  const pending = { type: 'Terminating', status: 'True', reason: 'InstanceDeletionPending', message };
  const status = withCondition(crd.status, pending, deletionTimestamp);
  return { ...crd, metadata: { ...crd.metadata, deletionTimestamp, finalizers }, status };
}

/** Warns about formats that Kubernetes does not recognize, and about sets whose items are not scalars. */
function schemaWarnings(crd: CustomResourceDefinition | undefined): Set<string> {
  const found = new Set<string>();
  const visit = (schema: Schema): void => {
    if (schema.format && !isKnownFormat(schema.format, schema.type))
      found.add(`unrecognized format ${JSON.stringify(schema.format)}`);
    const type = schema['x-kubernetes-list-type'] === 'set' ? itemsOf(schema)?.type : undefined;
    if (type === 'object' || type === 'array')
      found.add(
        `x-kubernetes-list-type: set for items of type "${type}" is not supported by server-side apply or CEL validation rules`,
      );
    for (const [inner] of innerOf(schema, rootPlace(''))) visit(inner);
  };
  for (const { schema } of crd?.spec.versions ?? []) visit(schema?.openAPIV3Schema ?? {});
  return found;
}

function applyDefaults({ spec }: CustomResourceDefinition): void {
  const { names } = spec;
  if (names?.kind) {
    names.singular ||= names.kind.toLowerCase();
    names.listKind ||= `${names.kind}List`;
  }
  spec.conversion ??= { strategy: 'None' };
  const service = spec.conversion.webhook?.clientConfig?.service;
  if (service !== undefined) service.port ??= 443;
}

/**
 * Adds the current storage version to `status.storedVersions`, which lists every version in which objects may
 * be stored.
 */
function rememberStorage(crd: CustomResourceDefinition): void {
  const storage = crd.spec.versions.find((version) => version.storage)?.name;
  const stored = crd.status?.storedVersions ?? [];
  if (storage !== undefined && !stored.includes(storage))
    crd.status = { ...crd.status, storedVersions: [...stored, storage] };
}

/**
 * Adds `definitionRules` to the rules of the CustomResourceDefinition resource. They are defined in this
 * package because they need CEL.
 */
export function withOwnRules(resources: readonly ServedResource[]): readonly ServedResource[] {
  return resources.map((resource) =>
    qualifiedResource(resource) === qualifiedResource(CustomResourceDefinition)
      ? { ...resource, rules: { ...resource.rules, ...definitionRules } }
      : resource,
  );
}
