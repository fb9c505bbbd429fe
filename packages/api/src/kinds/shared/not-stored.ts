import type { KindRules } from '../../kind-rules.ts';

/** Reviews and bindings are requests that the API server answers with handlers of their own. Nothing is stored, so no step applies. */
export const notStored: KindRules = {};
