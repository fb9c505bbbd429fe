import type { KindRules } from '../../kind-rules.ts';

/**
 * The rules of a kind that is off by default and that kubelab does not implement. If its API version is
 * enabled, the API server stores the objects and warns that they have no effect.
 */
export const unimplemented: KindRules = {};
