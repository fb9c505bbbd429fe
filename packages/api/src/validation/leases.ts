import { forbidden, invalid, notSupported, required } from '../field-errors.ts';
import type { Lease, LeaseCandidate } from '../generated/types.ts';
import { because, type Errors, immutable, nonNegative, positive } from '../kinds/shared/checks.ts';
import { qualifiedNameErrors } from '../names.ts';

const STRATEGIES = ['OldestEmulationVersion'];

export function* validateLease({ spec }: Lease): Errors {
  yield* positive('spec.leaseDurationSeconds', spec?.leaseDurationSeconds);
  yield* nonNegative('spec.leaseTransitions', spec?.leaseTransitions);
  if (spec?.strategy !== undefined) yield* validateStrategy(spec.strategy);
  if (spec?.preferredHolder && !spec.strategy)
    yield forbidden('spec.preferredHolder', 'may only be specified if `strategy` is defined');
}

export function* validateLeaseCandidate({ spec }: LeaseCandidate, old?: LeaseCandidate): Errors {
  if (!spec.leaseName) yield required('spec.leaseName');
  const emulation = versionOf(spec.emulationVersion);
  const binary = versionOf(spec.binaryVersion);
  const why = 'must be a valid semantic version';
  if (spec.emulationVersion && emulation === undefined)
    yield invalid('spec.emulationVersion', spec.emulationVersion, why);
  if (!spec.binaryVersion) yield required('spec.binaryVersion');
  else if (binary === undefined) yield invalid('spec.binaryVersion', spec.binaryVersion, why);
  if (binary !== undefined && emulation !== undefined && isOlder(binary, emulation))
    yield invalid(
      'spec.binaryVersion',
      spec.binaryVersion,
      'must be greater than or equal to `emulationVersion`',
    );
  if (!spec.strategy) yield required('spec.strategy');
  else {
    if (STRATEGIES.includes(spec.strategy) && emulation === undefined) {
      const detail = "must be specified when `strategy` is 'OldestEmulationVersion'";
      yield required('spec.emulationVersion', detail);
    }
    yield* validateStrategy(spec.strategy);
  }
  if (old !== undefined) yield* immutable('spec.leaseName', spec.leaseName, old.spec.leaseName);
}

/** One that Kubernetes defines, or a name of somebody's own with a domain. */
function* validateStrategy(strategy: string): Errors {
  const field = 'spec.strategy.strategy';
  if (strategy.includes('/')) yield* because(field, strategy, qualifiedNameErrors(strategy));
  else if (!STRATEGIES.includes(strategy)) yield notSupported(field, strategy, STRATEGIES);
}

function versionOf(text: string | undefined): readonly number[] | undefined {
  const parts = /^(\d+)\.(\d+)\.(\d+)(-[\w.-]+)?(\+[\w.-]+)?$/.exec(text ?? '');
  return parts === null ? undefined : parts.slice(1, 4).map(Number);
}

function isOlder(a: readonly number[], b: readonly number[]): boolean {
  const first = a.findIndex((part, i) => part !== b[i]);
  return first >= 0 && (a[first] ?? 0) < (b[first] ?? 0);
}
