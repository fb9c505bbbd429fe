import type { KindRules } from '../../kind-rules.ts';

/**
 * Reviews and bindings have their own handlers in the API server and are never stored, so they need no rules.
 */
export const notStored: KindRules = {};
