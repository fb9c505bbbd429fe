/**
 * Adapts custom resource rules from the deprecated `ReleasedRules` interface to `KindRules`. The interfaces differ in how they treat the
 * logic that all kinds share: a `ReleasedRules` function replaces it, while a `KindRules` function runs in addition to it.
 */
import type { KindRules, WithRules } from './kind-rules.ts';
import type { KubeObject } from './meta.ts';
import { finalizerWarnings } from './kinds/shared/metadata.ts';
import * as prepare from './steps/prepare.ts';
import * as validation from './steps/validate.ts';

/** @deprecated Use `KindRules` with `isCustom`, `subresources` and `validateStatus` instead. */
export interface ReleasedRules extends KindRules {
  readonly hasMergeKeys: boolean;
  prepareForUpdate?(object: KubeObject, old: KubeObject, subresource?: string): void;
}

/** Reports whether the rules use the deprecated `ReleasedRules` interface, which sets `hasMergeKeys` but not `isCustom`. */
function areReleased(rules: KindRules | undefined): rules is ReleasedRules {
  return rules?.hasMergeKeys !== undefined && rules.isCustom === undefined;
}

function adapted<T extends WithRules>(rt: T): T {
  const { rules } = rt;
  if (!areReleased(rules)) return rt;
  const defaults: KindRules = {
    allowsUnconditionalUpdate: false,
    acceptsAnyFinalizer: true,
    validateStatus: (...args) => rules.validate?.(...args) ?? [],
    warnings: finalizerWarnings,
  };
  return { ...rt, rules: { ...defaults, ...rules } };
}

export const validate: typeof validation.validate = (rt, ...rest) =>
  validation.validate(adapted(rt), ...rest);

export const warningsFor: typeof validation.warningsFor = (rt, ...rest) =>
  validation.warningsFor(adapted(rt), ...rest);

export const allowsUnconditionalUpdate: typeof prepare.allowsUnconditionalUpdate = (rt) =>
  prepare.allowsUnconditionalUpdate(adapted(rt));

export const prepareForCreate: typeof prepare.prepareForCreate = (rt, object) => {
  if (!areReleased(rt.rules) || rt.rules.prepareForCreate === undefined)
    return prepare.prepareForCreate(rt, object);
  prepare.prepareForCreate({ ...rt, hasStatus: false, rules: {} }, object);
  rt.rules.prepareForCreate(object);
};

export const prepareForUpdate: typeof prepare.prepareForUpdate = (rt, object, old, subresource) => {
  if (!areReleased(rt.rules) || rt.rules.prepareForUpdate === undefined)
    return prepare.prepareForUpdate(rt, object, old, subresource);
  prepare.keepIdentity(object, old);
  rt.rules.prepareForUpdate(object, old, subresource);
};
