import { forbidden, invalid, required } from '../../field-errors.ts';
import type {
  LimitedPriorityLevelConfiguration,
  PriorityLevelConfiguration,
  QueuingConfiguration,
} from '../../generated/types.ts';
import { semanticEqual } from '../../helpers/semantic-equal.ts';
import { CLIENT_METADATA, type KindRules } from '../../kind-rules.ts';
import { type Errors, oneOf } from '../shared/checks.ts';
import { NONE, withNameAndAge } from '../shared/table.ts';
import { validateConditionTypes } from './conditions.ts';

/** A priority level limits how many of its requests are served at once. */
export const priorityLevelRules: KindRules<PriorityLevelConfiguration> = {
  statusIgnores: CLIENT_METADATA,
  applyDefaults: defaultPriorityLevel,
  desiredState: ({ spec }) => spec,
  validate: validatePriorityLevel,
  validateStatus: validateConditionTypes,
  printer: withNameAndAge(
    ['Name', 'Type', 'NominalConcurrencyShares', 'Queues', 'HandSize', 'QueueLengthLimit', 'Age'],
    ({ spec }) => {
      const queuing = spec?.limited?.limitResponse?.queuing;
      return [
        spec?.type ?? '',
        spec?.limited?.nominalConcurrencyShares ?? NONE,
        queuing?.queues ?? NONE,
        queuing?.handSize ?? NONE,
        queuing?.queueLengthLimit ?? NONE,
      ];
    },
  ),
};

function defaultPriorityLevel(level: PriorityLevelConfiguration): void {
  const spec = level.spec;
  if (spec?.exempt !== undefined) {
    spec.exempt.nominalConcurrencyShares ??= 0;
    spec.exempt.lendablePercent ??= 0;
  }
  if (spec?.limited === undefined) return;
  spec.limited.nominalConcurrencyShares ??= 30;
  spec.limited.lendablePercent ??= 0;
  const queuing = spec.limited.limitResponse?.queuing;
  if (queuing === undefined) return;
  queuing.queues ||= 64;
  queuing.handSize ||= 8;
  queuing.queueLengthLimit ||= 50;
}

/** Shuffle sharding picks a request's queues from one hash value, which has this many usable bits. */
const HASH_BITS_MAX = 60;
const QUEUES_MAX = 10_000_000;
const CATCH_ALL_LEVEL: PriorityLevelConfiguration['spec'] = {
  type: 'Limited',
  limited: { nominalConcurrencyShares: 5, lendablePercent: 0, limitResponse: { type: 'Reject' } },
};

/** Reserved for the conversion from the removed `v1beta3` API. */
const ZERO_SHARES = 'flowcontrol.k8s.io/v1beta3-preserve-zero-concurrency-shares';

function* validatePriorityLevel(
  { metadata, spec }: PriorityLevelConfiguration,
  old?: PriorityLevelConfiguration,
): Errors {
  if (
    metadata.annotations?.[ZERO_SHARES] !== undefined &&
    old?.metadata.annotations?.[ZERO_SHARES] === undefined
  )
    yield forbidden('metadata.annotations', `annotation '${ZERO_SHARES}' is forbidden`);
  const { type, limited, exempt } = spec ?? {};
  if ((metadata.name === 'exempt') !== (type === 'Exempt'))
    yield invalid('spec.type', type ?? '', "must be 'Exempt' if and only if `name` is 'exempt'");
  if (type === 'Exempt') {
    if (limited !== undefined) yield forbidden('spec.limited', '');
    yield* validateShares(exempt, 'spec.exempt');
  } else if (type === 'Limited') {
    if (exempt !== undefined) yield forbidden('spec.exempt', '');
    if (limited === undefined) yield required('spec.limited');
    else yield* validateLimited(limited, 'spec.limited');
  } else yield* oneOf('spec.type', type, ['Exempt', 'Limited']);
  yield* validateMandatoryLevel(metadata.name, spec);
}

function* validateMandatoryLevel(name: string, spec: PriorityLevelConfiguration['spec']): Errors {
  // Only `spec.exempt`, which holds the exempt level's shares, can be changed.
  if (name === 'exempt' && !semanticEqual({ ...spec, exempt: undefined }, { type: 'Exempt' }))
    yield invalid('spec', spec, "spec of 'exempt' except the 'spec.exempt' field must equal the fixed value");
  if (name === 'catch-all' && !semanticEqual(spec, CATCH_ALL_LEVEL))
    yield invalid('spec', spec, "spec of 'catch-all' must equal the fixed value");
}

type Shares = Pick<LimitedPriorityLevelConfiguration, 'nominalConcurrencyShares' | 'lendablePercent'>;

function* validateShares(shares: Shares | undefined, path: string): Errors {
  const { nominalConcurrencyShares = 0, lendablePercent = 0 } = shares ?? {};
  if (nominalConcurrencyShares < 0)
    yield invalid(
      `${path}.nominalConcurrencyShares`,
      nominalConcurrencyShares,
      'must be a non-negative integer',
    );
  if (lendablePercent < 0 || lendablePercent > 100)
    yield invalid(`${path}.lendablePercent`, lendablePercent, 'must be between 0 and 100, inclusive');
}

function* validateLimited(limited: LimitedPriorityLevelConfiguration, path: string): Errors {
  yield* validateShares(limited, path);
  const borrowed = limited.borrowingLimitPercent;
  if (borrowed !== undefined && borrowed < 0)
    yield invalid(`${path}.borrowingLimitPercent`, borrowed, 'if specified, must be a non-negative integer');
  const { type, queuing } = limited.limitResponse ?? {};
  const at = `${path}.limitResponse`;
  yield* oneOf(`${at}.type`, type, ['Queue', 'Reject']);
  if (type === 'Reject' && queuing !== undefined) yield forbidden(`${at}.queuing`, '');
  if (type !== 'Queue') return;
  if (queuing === undefined) {
    yield required(`${at}.queuing`);
    return;
  }
  yield* validateQueuing(queuing, `${at}.queuing`);
}

function* validateQueuing(queuing: QueuingConfiguration, path: string): Errors {
  const { queues = 0, handSize = 0, queueLengthLimit = 0 } = queuing;
  for (const [field, value] of Object.entries({ queueLengthLimit, queues, handSize }))
    if (value <= 0) yield invalid(`${path}.${field}`, value, 'must be positive');
  if (queues > QUEUES_MAX) yield invalid(`${path}.queues`, queues, `must not be greater than ${QUEUES_MAX}`);
  if (handSize <= 0) return;
  if (handSize > queues) {
    yield invalid(`${path}.handSize`, handSize, `should not be greater than queues (${queues})`);
  } else if (Math.ceil(Math.log2(queues) * handSize) > HASH_BITS_MAX) {
    const bits = `required entropy bits of deckSize ${queues} and handSize ${handSize}`;
    yield invalid(`${path}.handSize`, handSize, `${bits} should not be greater than ${HASH_BITS_MAX}`);
  }
}
