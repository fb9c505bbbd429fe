import { invalid, required } from '../../field-errors.ts';
import type { LeaseCandidate } from '../../generated/types.ts';
import type { KindRules } from '../../kind-rules.ts';
import { configMapKeyErrors } from '../../names.ts';
import { type Errors, immutable } from '../shared/checks.ts';
import { withNameAndAge } from '../shared/table.ts';
import { STRATEGIES, validateStrategy } from './lease.ts';

export const leaseCandidateRules: KindRules<LeaseCandidate> = {
  acceptsAnyFinalizer: true,
  allowsCreateOnUpdate: true,
  allowsUnconditionalUpdate: false,
  nameErrors: configMapKeyErrors,
  validate: validateLeaseCandidate,
  printer: withNameAndAge(['Name', 'LeaseName', 'BinaryVersion', 'EmulationVersion', 'Age'], ({ spec }) => [
    spec?.leaseName ?? '',
    spec?.binaryVersion ?? '',
    spec?.emulationVersion ?? '',
  ]),
};

function* validateLeaseCandidate({ spec }: LeaseCandidate, old?: LeaseCandidate): Errors {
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

function versionOf(text: string | undefined): readonly number[] | undefined {
  const parts = /^(\d+)\.(\d+)\.(\d+)(-[\w.-]+)?(\+[\w.-]+)?$/.exec(text ?? '');
  return parts === null ? undefined : parts.slice(1, 4).map(Number);
}

function isOlder(a: readonly number[], b: readonly number[]): boolean {
  const first = a.findIndex((part, i) => part !== b[i]);
  return first >= 0 && (a[first] ?? 0) < (b[first] ?? 0);
}
