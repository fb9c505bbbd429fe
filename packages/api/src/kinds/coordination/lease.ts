import { forbidden, notSupported } from '../../field-errors.ts';
import type { Lease } from '../../generated/types.ts';
import type { KindRules } from '../../kind-rules.ts';
import { qualifiedNameErrors } from '../../names.ts';
import { because, type Errors, nonNegative, positive } from '../shared/checks.ts';
import { withNameAndAge } from '../shared/table.ts';

export const STRATEGIES = ['OldestEmulationVersion'];

export const leaseRules: KindRules<Lease> = {
  acceptsAnyFinalizer: true,
  allowsCreateOnUpdate: true,
  allowsUnconditionalUpdate: false,
  validate: validateLease,
  printer: withNameAndAge(['Name', 'Holder', 'Age'], ({ spec }) => [spec?.holderIdentity ?? '']),
};

function* validateLease({ spec }: Lease): Errors {
  yield* positive('spec.leaseDurationSeconds', spec?.leaseDurationSeconds);
  yield* nonNegative('spec.leaseTransitions', spec?.leaseTransitions);
  if (spec?.strategy !== undefined) yield* validateStrategy(spec.strategy);
  if (spec?.preferredHolder && !spec.strategy)
    yield forbidden('spec.preferredHolder', 'may only be specified if `strategy` is defined');
}

/** Checks that a strategy is either defined by Kubernetes or has a custom name with a domain prefix. */
export function* validateStrategy(strategy: string): Errors {
  const field = 'spec.strategy.strategy';
  if (strategy.includes('/')) yield* because(field, strategy, qualifiedNameErrors(strategy));
  else if (!STRATEGIES.includes(strategy)) yield notSupported(field, strategy, STRATEGIES);
}
