/**
 * Returns an object's validation errors and warnings, with upstream's field paths and messages
 * (`pkg/apis/<group>/validation`). Runs after defaulting and the strategy.
 * Invariants
 *   VAL-1  validation never changes the object
 */
import { FeatureGates } from '@kubelab/component-base/feature-gates';
import type { NamedResource } from '../errors.ts';
import { type FieldError, required, withoutRatcheted } from '../field-errors.ts';
import type { ValidationOptions, WithRules } from '../kind-rules.ts';
import { rulesOf } from '../kinds/index.ts';
import type { Errors } from '../kinds/shared/checks.ts';
import {
  validateObjectMeta,
  validateObjectMetaUpdate,
  validateResourceVersionGiven,
} from '../kinds/shared/metadata.ts';
import { isReport } from '../kinds/shared/subresources.ts';
import type { KubeObject } from '../meta.ts';
import { dns1123SubdomainErrors } from '../names.ts';
import { allowsUnconditionalUpdate } from './prepare.ts';

interface ValidatedResource extends NamedResource, WithRules {
  readonly namespaced: boolean;
}

const DEFAULT_GATES = new FeatureGates();

/**
 * Returns all validation errors for `object`, or an empty list if it is valid. For an update, `old` is the
 * stored object. `subresource` is set if the request targets a subresource.
 */
export function validate(
  rt: ValidatedResource,
  object: KubeObject & { readonly spec?: unknown },
  old?: KubeObject,
  subresource?: string,
  options: ValidationOptions = {},
): FieldError[] {
  const found = errorsOf(rt, object, old, subresource, options);
  if (old === undefined) return found;
  // The stored object is validated as if it were new. For a status write, it is validated as an update that
  // changes nothing.
  return withoutRatcheted(found, () =>
    isReport(subresource)
      ? errorsOf(rt, old, old, subresource, options)
      : errorsOf(rt, old, undefined, undefined, options),
  );
}

function errorsOf(
  rt: ValidatedResource,
  object: KubeObject & { readonly spec?: unknown },
  old: KubeObject | undefined,
  subresource: string | undefined,
  options: ValidationOptions,
): FieldError[] {
  const rules = rulesOf(rt);
  const ofMetadata = [...validateMetadata(rt, object, old)];
  if (rules.needsSpec === true && object.spec === undefined) return [...ofMetadata, required('spec')];
  const ofKind =
    old !== undefined && isReport(subresource)
      ? rules.validateStatus?.(object, old, subresource, options)
      : rules.validate?.(object, old, subresource, options);
  const { features = DEFAULT_GATES } = options;
  return [...ofMetadata, ...(ofKind ?? [])].filter(
    ({ gate }) => gate === undefined || features.enabled(gate.name) === gate.isEnabled,
  );
}

function* validateMetadata(
  rt: ValidatedResource,
  { metadata }: KubeObject,
  old: KubeObject | undefined,
): Errors {
  const rules = rulesOf(rt);
  const { acceptsAnyFinalizer = false } = rules;
  if (old === undefined) {
    const nameErrors = (name: string) => rules.nameErrors?.(name) ?? dns1123SubdomainErrors(name);
    yield* validateObjectMeta(metadata, { namespaced: rt.namespaced, nameErrors, acceptsAnyFinalizer });
    return;
  }
  yield* validateObjectMetaUpdate(metadata, old.metadata, acceptsAnyFinalizer);
  if (!allowsUnconditionalUpdate(rt)) yield* validateResourceVersionGiven(metadata);
}

/** Returns the warnings to send with a successful write. For an update, `old` is the stored object. */
export function warningsFor(
  rt: NamedResource & WithRules,
  object: KubeObject,
  old?: KubeObject,
): Iterable<string> {
  return rulesOf(rt).warnings?.(object, old) ?? [];
}
