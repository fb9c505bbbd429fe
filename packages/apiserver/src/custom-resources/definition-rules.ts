/** The rules for CustomResourceDefinitions: fields that the server sets, and validation. */
import { type CustomResourceDefinition, semanticEqual } from '@kubelab/api';
import type { KindRules } from '@kubelab/api/server';
import { CLEANUP_FINALIZER, withCondition } from './conditions.ts';
import { isKnownFormat } from './formats.ts';
import type { Schema } from './schema.ts';
import { innerOf, rootPlace } from './schema-places.ts';
import { validateDefinition } from './validate-definition.ts';

export function definitionRules(now: () => string): KindRules {
  return {
    hasMergeKeys: true,
    applyDefaults: (object) => applyDefaults(object as CustomResourceDefinition),
    prepareForCreate: (object) => {
      const crd = object as CustomResourceDefinition;
      crd.metadata.generation = 1;
      crd.status = { acceptedNames: { plural: '', kind: '' }, storedVersions: [] };
      rememberStorage(crd);
    },
    prepareForUpdate: (object, old, subresource) => {
      const [crd, before] = [object as CustomResourceDefinition, old as CustomResourceDefinition];
      if (subresource === 'status') {
        crd.spec = before.spec;
        crd.metadata.generation = before.metadata.generation;
        return;
      }
      crd.status = structuredClone(before.status);
      const { generation = 1 } = before.metadata;
      crd.metadata.generation = semanticEqual(crd.spec, before.spec) ? generation : generation + 1;
      rememberStorage(crd);
    },
    // Adds a finalizer, which the controller removes when all objects are deleted.
    prepareForDelete: (object) => {
      const crd = object as CustomResourceDefinition;
      if (crd.metadata.deletionTimestamp !== undefined) return;
      const finalizers = crd.metadata.finalizers ?? [];
      if (!finalizers.includes(CLEANUP_FINALIZER))
        crd.metadata.finalizers = [...finalizers, CLEANUP_FINALIZER];
      const message = 'CustomResourceDefinition marked for deletion; CustomResource deletion will begin soon';
      crd.status = withCondition(
        crd.status,
        { type: 'Terminating', status: 'True', reason: 'InstanceDeletionPending', message },
        now(),
      );
    },
    warnings: (object, old) => {
      const before = unknownFormats(old as CustomResourceDefinition | undefined);
      const all = unknownFormats(object as CustomResourceDefinition);
      return [...all]
        .filter((format) => !before.has(format))
        .map((format) => `unrecognized format ${JSON.stringify(format)}`);
    },
    validate: (object, old, subresource) =>
      subresource === 'status'
        ? []
        : [
            ...validateDefinition(
              object as CustomResourceDefinition,
              old as CustomResourceDefinition | undefined,
            ),
          ],
  };
}

/** The formats of strings that have no effect. */
function unknownFormats(crd: CustomResourceDefinition | undefined): Set<string> {
  const found = new Set<string>();
  const visit = (schema: Schema): void => {
    if (schema.type === 'string' && schema.format && !isKnownFormat(schema.format)) found.add(schema.format);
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

/** `status.storedVersions` contains all versions that stored objects may have. */
function rememberStorage(crd: CustomResourceDefinition): void {
  const storage = crd.spec.versions.find((version) => version.storage)?.name;
  const stored = crd.status?.storedVersions ?? [];
  if (storage !== undefined && !stored.includes(storage))
    crd.status = { ...crd.status, storedVersions: [...stored, storage] };
}
