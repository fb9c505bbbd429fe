/** Validates metadata: names, labels, owners, finalizers, and fields that may not change. */
import { type FieldError, forbidden, invalid, ratcheted, required, withPaths } from '../../field-errors.ts';
import type { ObjectMeta, OwnerReference } from '../../generated/types.ts';
import type { KubeObject } from '../../meta.ts';
import { dns1123LabelErrors, qualifiedNameErrors } from '../../names.ts';
import { because, type Errors, immutable, nonNegative, unchanged } from './checks.ts';
import { validateAnnotations, validateLabels } from './labels.ts';

export interface MetaRules {
  readonly namespaced: boolean;
  /** Returns the reasons why a name is invalid. */
  readonly nameErrors: (name: string) => readonly string[];
  /**
   * Accepts finalizer names without a domain prefix. Custom resources allow such names, and many operators
   * use them.
   */
  readonly acceptsAnyFinalizer: boolean;
}

/** The built-in finalizers, which need no domain prefix. */
const STANDARD_FINALIZERS = new Set(['kubernetes', 'orphan', 'foregroundDeletion']);

export function* validateObjectMeta(meta: ObjectMeta, rules: MetaRules): Errors {
  if (meta.generateName) {
    // A trailing dash is allowed here, because the generated suffix follows.
    const base = meta.generateName.replace(/.-$/, 'a');
    yield* because('metadata.generateName', meta.generateName, rules.nameErrors(base));
  }
  if (!meta.name) yield required('metadata.name', 'name or generateName is required');
  else yield* because('metadata.name', meta.name, rules.nameErrors(meta.name));
  yield* validateNamespace(meta.namespace, rules.namespaced, 'metadata.namespace');
  yield* nonNegative('metadata.generation', meta.generation);
  yield* validateMutableFields(meta, rules.acceptsAnyFinalizer);
}

function* validateMutableFields(meta: ObjectMeta, acceptsAnyFinalizer: boolean): Errors {
  yield* validateLabels(meta.labels, 'metadata.labels');
  yield* validateAnnotations(meta.annotations, 'metadata.annotations');
  yield* validateOwnerReferences(meta.ownerReferences ?? [], 'metadata.ownerReferences');
  yield* validateFinalizers(meta.finalizers ?? [], 'metadata.finalizers', acceptsAnyFinalizer);
}

function* validateNamespace(namespace: string | undefined, isNamespaced: boolean, path: string): Errors {
  if (!isNamespaced) {
    if (namespace) yield forbidden(path, 'not allowed on this type');
  } else if (!namespace) yield required(path);
  else yield* because(path, namespace, dns1123LabelErrors(namespace));
}

function* validateOwnerReferences(owners: readonly OwnerReference[], path: string): Errors {
  let controller: string | undefined;
  for (const [owner, at] of withPaths(owners, path)) {
    const { apiVersion, kind, name } = owner;
    if (!apiVersion) yield* ratcheted([required(`${at}.apiVersion`)]);
    else if (!/^([^/]*\/)?[^/]+$/.test(apiVersion))
      yield* ratcheted([invalid(`${at}.apiVersion`, apiVersion, 'must be <group>/<version> or <version>')]);
    for (const field of ['kind', 'name', 'uid'] as const) if (!owner[field]) yield required(`${at}.${field}`);
    if (apiVersion === 'v1' && kind === 'Event')
      yield invalid(at, owner, '/v1, Kind=Event is disallowed from being an owner');
    if (owner.controller !== true) continue;
    if (controller === undefined) controller = `${kind}/${name}`;
    else {
      const both = `${controller} and ${kind}/${name}`;
      const why = `Only one reference can have Controller set to true. Found "true" in references for ${both}`;
      yield invalid(path, owners, why);
    }
  }
}

export function* validateFinalizers(finalizers: readonly string[], path: string, acceptsAny = false): Errors {
  for (const [index, finalizer] of finalizers.entries()) {
    const reasons = qualifiedNameErrors(finalizer);
    yield* because(path, finalizer, reasons);
    const isKnown = acceptsAny || finalizer.includes('/') || STANDARD_FINALIZERS.has(finalizer);
    if (isKnown) continue;
    // Upstream only includes the index for paths under `metadata`.
    const at = path.startsWith('metadata') ? `${path}[${index}]` : path;
    yield invalid(at, finalizer, 'name is neither a standard finalizer name nor is it fully qualified');
  }
  if (finalizers.includes('orphan') && finalizers.includes('foregroundDeletion')) {
    yield invalid(path, finalizers, 'finalizer orphan and foregroundDeletion cannot be both set');
  }
}

/**
 * Validates a metadata update. The name, namespace, UID and creation timestamp are immutable, and no
 * finalizers may be added to an object that is being deleted.
 */
export function* validateObjectMetaUpdate(
  meta: ObjectMeta,
  old: ObjectMeta,
  acceptsAnyFinalizer: boolean,
): Errors {
  yield* addedWhileDeleting(meta, old);
  yield* immutable('metadata.name', meta.name, old.name);
  yield* immutable('metadata.namespace', meta.namespace ?? '', old.namespace ?? '');
  yield* unchanged('metadata.uid', meta.uid, old.uid);
  yield* unchanged('metadata.creationTimestamp', meta.creationTimestamp, old.creationTimestamp);
  yield* validateMutableFields(meta, acceptsAnyFinalizer);
}

function* addedWhileDeleting(meta: ObjectMeta, old: ObjectMeta): Iterable<FieldError> {
  if (old.deletionTimestamp === undefined) return;
  const added = (meta.finalizers ?? []).filter((finalizer) => !old.finalizers?.includes(finalizer));
  if (added.length === 0) return;
  const list = added.map((finalizer) => JSON.stringify(finalizer)).join(', ');
  const why = `no new finalizers can be added if the object is being deleted, found new finalizers []string{${list}}`;
  yield forbidden('metadata.finalizers', why);
}

/**
 * Rejects an update without a resourceVersion. Used for resources that do not allow unconditional updates.
 */
export function* validateResourceVersionGiven(meta: ObjectMeta): Errors {
  if (!meta.resourceVersion) yield invalid('metadata.resourceVersion', 0, 'must be specified for an update');
}

/** Warns about finalizer names that would be invalid on a built-in kind. */
export function* finalizerWarnings({ metadata }: KubeObject, old?: KubeObject): Iterable<string> {
  for (const finalizer of metadata.finalizers ?? []) {
    if (finalizer.includes('/') || STANDARD_FINALIZERS.has(finalizer)) continue;
    if (old?.metadata.finalizers?.includes(finalizer)) continue;
    const better = finalizer.includes('.') ? 'name including a path (/)' : 'name';
    const why = 'to avoid accidental conflicts with other finalizer writers';
    yield `metadata.finalizers: "${finalizer}": prefer a domain-qualified finalizer ${better} ${why}`;
  }
}
