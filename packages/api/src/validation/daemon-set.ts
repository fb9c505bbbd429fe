import { invalid, required } from '../field-errors.ts';
import type { DaemonSet } from '../generated/types.ts';
import {
  type Errors,
  immutable,
  intOrPercent,
  nonNegative,
  notMoreThanAll,
  optionalOneOf,
} from '../kinds/shared/checks.ts';
import { isZero, validateLongRunningTemplate, validateWorkloadSelector } from '../kinds/shared/workloads.ts';

export function* validateDaemonSet({ spec }: DaemonSet, old?: DaemonSet): Errors {
  yield* validateWorkloadSelector(spec.selector, 'daemonset', 'spec.selector');
  yield* validateLongRunningTemplate(
    spec.template,
    { kind: 'DaemonSet', selector: spec.selector },
    'spec.template',
  );
  yield* nonNegative('spec.minReadySeconds', spec.minReadySeconds);
  // Upstream reports an unknown type for the whole strategy.
  yield* optionalOneOf('spec.updateStrategy', spec.updateStrategy?.type, ['RollingUpdate', 'OnDelete']);
  if (spec.updateStrategy?.type === 'RollingUpdate')
    yield* validateRollingUpdate(spec.updateStrategy.rollingUpdate);
  yield* nonNegative('spec.revisionHistoryLimit', spec.revisionHistoryLimit);
  if (old !== undefined) yield* immutable('spec.selector', spec.selector, old.spec.selector);
}

type RollingUpdate = NonNullable<DaemonSet['spec']['updateStrategy']>['rollingUpdate'];

/**
 * Exactly one of maxSurge and maxUnavailable must be zero: on each node, the new pod starts either before or after the end of the old one.
 */
function* validateRollingUpdate(update: RollingUpdate): Errors {
  const path = 'spec.updateStrategy.rollingUpdate';
  if (update === undefined) {
    yield required(path);
    return;
  }
  const { maxUnavailable, maxSurge } = update;
  for (const [field, value] of Object.entries({ maxUnavailable, maxSurge })) {
    yield* intOrPercent(`${path}.${field}`, value);
    yield* notMoreThanAll(`${path}.${field}`, value);
  }
  if (!isZero(maxUnavailable) && !isZero(maxSurge)) {
    yield invalid(`${path}.maxSurge`, maxSurge, 'may not be set when maxUnavailable is non-zero');
  }
  if (isZero(maxUnavailable) && isZero(maxSurge)) {
    yield required(`${path}.maxUnavailable`, 'cannot be 0 when maxSurge is 0');
  }
}
