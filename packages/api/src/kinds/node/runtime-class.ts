import { duplicate, ratcheted } from '../../field-errors.ts';
import type { RuntimeClass } from '../../generated/types.ts';
import type { KindRules } from '../../kind-rules.ts';
import { dnsLabel, type Errors, requiredAs, unchanged } from '../shared/checks.ts';
import { validateLabels } from '../shared/labels.ts';
import { oldLabel } from '../shared/node-labels.ts';
import { validateTolerations } from '../shared/pod-template/affinity.ts';
import { validateRequirements } from '../shared/resources.ts';
import { withNameAndAge } from '../shared/table.ts';

export const runtimeClassRules: KindRules<RuntimeClass> = {
  acceptsAnyFinalizer: true,
  allowsCreateOnUpdate: true,
  allowsUnconditionalUpdate: false,
  validate: validateRuntimeClass,
  warnings: runtimeClassWarnings,
  printer: withNameAndAge(['Name', 'Handler', 'Age'], ({ handler }) => [handler]),
};

function* validateRuntimeClass(runtimeClass: RuntimeClass, old?: RuntimeClass): Errors {
  yield* ratcheted(validateFields(runtimeClass));
  if (old !== undefined) yield* unchanged('handler', runtimeClass.handler, old.handler);
}

function* validateFields({ handler, overhead, scheduling }: RuntimeClass): Errors {
  yield* requiredAs(dnsLabel, 'handler', handler);
  yield* validateRequirements({ limits: overhead?.podFixed }, 'overhead');
  yield* validateLabels(scheduling?.nodeSelector, 'scheduling.nodeSelector');
  const tolerations = scheduling?.tolerations ?? [];
  yield* validateTolerations(tolerations, 'scheduling.tolerations');
  const seen = new Set<string>();
  for (const [index, toleration] of tolerations.entries()) {
    const { key = '', operator = '', value = '', effect = '' } = toleration;
    const listKey = [key, operator, value, effect].join('\n');
    if (seen.has(listKey)) yield duplicate(`scheduling.tolerations[${index}]`, toleration);
    seen.add(listKey);
  }
}

function* runtimeClassWarnings({ scheduling }: RuntimeClass): Iterable<string> {
  for (const label of Object.keys(scheduling?.nodeSelector ?? {})) {
    const why = oldLabel(label);
    if (why !== undefined) yield `scheduling.nodeSelector: ${why}`;
  }
}
