/**
 * Adapts custom resource rules from the deprecated `ReleasedRules` interface to `KindRules`. The interfaces differ in how they treat the
 * logic that all kinds share: a `ReleasedRules` function replaces it, while a `KindRules` function runs in addition to it.
 */
import type { KindRules } from '../kind-rules.ts';
import type { KubeObject } from '../meta.ts';
import { finalizerWarnings } from './shared/metadata.ts';

/** @deprecated Use `KindRules` with `isCustom`, `subresources` and `validateStatus` instead. */
export interface ReleasedRules extends KindRules {
  readonly hasMergeKeys: boolean;
  prepareForUpdate?(object: KubeObject, old: KubeObject, subresource?: string): void;
}

/** Reports whether the rules use the deprecated `ReleasedRules` interface, which sets `hasMergeKeys` but not `isCustom`. */
export function areReleased(rules: KindRules): rules is ReleasedRules {
  return rules.hasMergeKeys !== undefined && rules.isCustom === undefined;
}

export function fromReleased(rules: ReleasedRules): KindRules {
  return {
    allowsUnconditionalUpdate: false,
    acceptsAnyFinalizer: true,
    validateStatus: (...args) => rules.validate?.(...args) ?? [],
    warnings: finalizerWarnings,
    ...rules,
  };
}
