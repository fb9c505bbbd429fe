import type { CustomResourceDefinition } from '../../generated/types.ts';
import type { KindRules } from '../../kind-rules.ts';

/**
 * The API server adds the other rules in `custom-resources/definition-rules.ts`, as they need CEL and the
 * schemas of custom resources.
 */
export const customResourceDefinitionRules: KindRules<CustomResourceDefinition> = {
  acceptsAnyFinalizer: true,
  allowsUnconditionalUpdate: false,
  desiredState: ({ spec }) => spec,
};
