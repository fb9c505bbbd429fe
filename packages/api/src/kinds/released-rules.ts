/**
 * Adapts custom resource rules that use the deprecated `ReleasedRules` interface. A `ReleasedRules` function replaces the logic that all
 * kinds share. A `KindRules` function runs in addition to that logic.
 */
import type { KindRules } from '../kind-rules.ts';
import type { KubeObject } from '../meta.ts';
import { finalizerWarnings } from './shared/metadata.ts';

/** @deprecated Set `isCustom`, and use `subresources` and `validateStatus`. */
export interface ReleasedRules extends KindRules {
  readonly hasMergeKeys: boolean;
  prepareForUpdate?(object: KubeObject, old: KubeObject, subresource?: string): void;
}

/** Detects the deprecated form, which sets `hasMergeKeys` but not `isCustom`. */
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
