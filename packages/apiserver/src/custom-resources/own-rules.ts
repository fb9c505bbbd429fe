import { CustomResourceDefinition, qualifiedResource } from '@kubelab/api';
import type { ServedResource } from '@kubelab/api/server';
import { definitionRules } from './definition-rules.ts';

/** Completes the rules of CustomResourceDefinitions. They are here because they need CEL. */
export function withOwnRules(
  resources: readonly ServedResource[],
  now: () => string,
): readonly ServedResource[] {
  return resources.map((resource) =>
    qualifiedResource(resource) === qualifiedResource(CustomResourceDefinition)
      ? { ...resource, rules: { ...resource.rules, ...definitionRules(now) } }
      : resource,
  );
}
