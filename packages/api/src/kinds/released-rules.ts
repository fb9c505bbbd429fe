/** Accepts a custom resource's rules as commit f39ed481 took them, when each rule replaced the common step instead of adding to it. */
import type { KindRules } from '../kind-rules.ts';
import type { KubeObject } from '../meta.ts';
import { finalizerWarnings } from './shared/metadata.ts';

/** @deprecated Set `isCustom`, and use `subresources` and `validateStatus`. */
export interface ReleasedRules extends KindRules {
  readonly hasMergeKeys: boolean;
  prepareForUpdate?(object: KubeObject, old: KubeObject, subresource?: string): void;
}

/** `hasMergeKeys` was required then, and now it only accompanies `isCustom`. */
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
