/** Validates kinds with only a few rules. */
import { duplicate } from '../field-errors.ts';
import type { RuntimeClass } from '../generated/types.ts';
import { dnsLabel, type Errors, immutable } from '../kinds/shared/checks.ts';
import { validateLabels } from '../kinds/shared/labels.ts';
import { validateTolerations } from '../kinds/shared/pod-template/affinity.ts';
import { validateRequirements } from '../kinds/shared/resources.ts';

export function* validateRuntimeClass(runtimeClass: RuntimeClass, old?: RuntimeClass): Errors {
  const { handler = '', overhead, scheduling } = runtimeClass as Partial<RuntimeClass>;
  if (old !== undefined) {
    yield* immutable('handler', handler, old.handler);
    return;
  }
  yield* dnsLabel('handler', handler);
  yield* validateRequirements({ limits: overhead?.podFixed }, 'overhead');
  yield* validateLabels(scheduling?.nodeSelector, 'scheduling.nodeSelector');
  const tolerations = scheduling?.tolerations ?? [];
  // Upstream doubles the field here.
  yield* validateTolerations(tolerations, 'scheduling.tolerations.tolerations');
  const seen = new Set<string>();
  for (const [index, toleration] of tolerations.entries()) {
    const { key = '', operator = '', value = '', effect = '' } = toleration;
    const listKey = [key, operator, value, effect].join('\n');
    if (seen.has(listKey)) yield duplicate(`scheduling.tolerations[${index}]`, toleration);
    seen.add(listKey);
  }
}
