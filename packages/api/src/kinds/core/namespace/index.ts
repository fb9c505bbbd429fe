import { invalid } from '../../../field-errors.ts';
import type { Namespace } from '../../../generated/types.ts';
import type { DeletionOptions, KindRules } from '../../../kind-rules.ts';
import type { KubeObject } from '../../../meta.ts';
import { dns1123LabelErrors } from '../../../names.ts';
import type { Errors } from '../../shared/checks.ts';
import { withFinalizers, withPolicy } from '../../shared/finalizers.ts';
import { validateFinalizers } from '../../shared/metadata.ts';
import { replaceAll } from '../../shared/subresources.ts';
import { withNameAndAge } from '../../shared/table.ts';
import { namespaceFields } from './fields.ts';

export const namespaceRules: KindRules<Namespace> = {
  nameErrors: dns1123LabelErrors,
  applyDefaults: defaultNamespace,
  firstStatus: () => ({ phase: 'Active' }),
  prepareForCreate: prepareNamespace,
  prepareForUpdate: keepNamespaceFinalizers,
  subresources: { finalize: keepToFinalizers },
  validate: validateNamespace,
  validateStatus: validateNamespaceStatus,
  // A deleted namespace stays Terminating until `spec.finalizers` is empty, because the namespace controller
  // has to delete its contents first.
  deletion: {
    isHeld: ({ spec }) => (spec?.finalizers ?? []).length > 0,
    mark: markNamespace,
    answersWithObject: true,
  },
  fields: namespaceFields,
  printer: withNameAndAge(['Name', 'Status', 'Age'], ({ status }) => [status?.phase ?? '']),
};

function markNamespace(
  namespace: Namespace,
  deletionTimestamp: string,
  options: DeletionOptions,
): KubeObject {
  const { metadata, status } = namespace;
  const marked = {
    ...namespace,
    metadata: { ...metadata, deletionTimestamp },
    status: { ...status, phase: 'Terminating' },
  };
  // For namespaces, unlike other kinds, `orphanDependents: false` means foreground deletion.
  const { orphanDependents, propagationPolicy } = options;
  const policy =
    orphanDependents === undefined ? propagationPolicy : orphanDependents ? 'Orphan' : 'Foreground';
  if (policy === undefined) return marked;
  return withFinalizers(
    marked,
    withPolicy(metadata.finalizers ?? [], {
      orphans: policy === 'Orphan',
      foreground: policy === 'Foreground',
    }),
  );
}

function defaultNamespace(namespace: Namespace): void {
  namespace.spec ??= {};
  // With `generateName`, the name is not known yet, so the create strategy sets the label later.
  if (namespace.metadata.name) labelWithName(namespace);
  namespace.status ??= {};
  namespace.status.phase ||= 'Active';
}

const FINALIZER = 'kubernetes';
const NAME_LABEL = 'kubernetes.io/metadata.name';

/**
 * Adds the finalizer that blocks deletion until the namespace is empty, and a label that lets selectors match
 * the namespace by name.
 */
function prepareNamespace(namespace: Namespace): void {
  namespace.spec ??= {};
  const finalizers = namespace.spec.finalizers ?? [];
  if (!finalizers.includes(FINALIZER)) namespace.spec.finalizers = [...finalizers, FINALIZER];
  labelWithName(namespace);
}

/**
 * Restores the stored `spec.finalizers`, because they can only be changed through the `finalize` subresource.
 */
function keepNamespaceFinalizers(namespace: Namespace, old: Namespace): void {
  namespace.spec = { ...namespace.spec, finalizers: old.spec?.finalizers };
  labelWithName(namespace);
}

function labelWithName(namespace: Namespace): void {
  namespace.metadata.labels = { ...namespace.metadata.labels, [NAME_LABEL]: namespace.metadata.name };
}

function keepToFinalizers(namespace: Namespace, old: Namespace): void {
  const finalizers = namespace.spec?.finalizers;
  replaceAll(namespace, { ...old, metadata: namespace.metadata, spec: { ...old.spec, finalizers } });
}

function* validateNamespace(namespace: Namespace): Errors {
  yield* validateFinalizers(namespace.spec?.finalizers ?? [], 'spec.finalizers');
}

function* validateNamespaceStatus({ metadata, status }: Namespace): Errors {
  const phase = status?.phase ?? '';
  const isBeingDeleted = metadata.deletionTimestamp !== undefined;
  if (phase === (isBeingDeleted ? 'Terminating' : 'Active')) return;
  const why = isBeingDeleted
    ? "may only be 'Terminating' if `deletionTimestamp` is not empty"
    : "may only be 'Active' if `deletionTimestamp` is empty";
  yield invalid('status.Phase', phase, why);
}
