import type { DaemonSet } from '../generated/types.ts';
import { semanticEqual } from '../helpers/semantic-equal.ts';

const TEMPLATE_GENERATION = 'deprecated.daemonset.template.generation';

/** Counts the changes of the template in an annotation. A creator may give the first count; after that only the server writes it. */
export function countTemplate(set: DaemonSet, old?: DaemonSet): void {
  const text = (old ?? set).metadata.annotations?.[TEMPLATE_GENERATION] ?? '';
  const count = /^[1-9]\d{0,14}$/.test(text) ? Number(text) : 1;
  const isChanged = old !== undefined && !semanticEqual(set.spec.template, old.spec.template);
  set.metadata.annotations = {
    ...set.metadata.annotations,
    [TEMPLATE_GENERATION]: String(isChanged ? count + 1 : count),
  };
}
