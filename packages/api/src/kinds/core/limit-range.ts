import { forbidden, invalid, required, unique, withPaths } from '../../field-errors.ts';
import type { LimitRange, LimitRangeItem } from '../../generated/types.ts';
import { ownValue } from '../../helpers/own-value.ts';
import type { KindRules } from '../../kind-rules.ts';
import { compareQuantities, isQuantity, parseQuantity } from '../../quantity.ts';
import { type Errors, qualifiedName } from '../shared/checks.ts';
import {
  canonicalizeResources,
  isLimitOnly,
  mayOvercommit,
  validateContainerResourceName,
  validateResourceName,
} from '../shared/resources.ts';

export const limitRangeRules: KindRules<LimitRange> = {
  allowsCreateOnUpdate: true,
  applyDefaults: defaultLimitRange,
  prepareForCreate: ({ metadata }) => void (metadata.name ||= metadata.uid),
  validate: validateLimitRange,
};

/**
 * For containers, `default` falls back to `max`, and `defaultRequest` falls back to `default` and then to
 * `min`.
 */
function defaultLimitRange(range: LimitRange): void {
  for (const item of range.spec?.limits ?? []) {
    if (item.type === 'Container') {
      item.default = { ...item.max, ...item.default };
      item.defaultRequest = { ...item.min, ...item.default, ...item.defaultRequest };
    }
    for (const list of [item.max, item.min, item.default, item.defaultRequest, item.maxLimitRequestRatio]) {
      canonicalizeResources(list);
    }
  }
}

const LIMIT_TYPES = ['Container', 'PersistentVolumeClaim', 'Pod'];

function* validateLimitRange({ spec }: LimitRange): Errors {
  const types = new Set<string>();
  for (const [item, at] of withPaths(spec?.limits, 'spec.limits')) {
    const wrong = [...qualifiedName(`${at}.type`, item.type)];
    yield* wrong;
    if (wrong.length === 0 && !item.type.includes('/') && !LIMIT_TYPES.includes(item.type))
      yield invalid(`${at}.type`, item.type, 'must be a standard limit type or fully qualified');
    yield* unique(`${at}.type`, item.type, types);
    yield* validateLimitNames(item, at);
    yield* validateLimitValues(item, at);
  }
}

function* validateLimitNames(item: LimitRangeItem, path: string): Errors {
  const isPod = item.type === 'Pod';
  const check = isPod || item.type === 'Container' ? validateContainerResourceName : validateResourceName;
  for (const list of ['max', 'min', 'default', 'defaultRequest', 'maxLimitRequestRatio'] as const) {
    const names = Object.keys(item[list] ?? {});
    const isForContainers = list === 'default' || list === 'defaultRequest';
    if (isPod && isForContainers) {
      if (names.length > 0) yield forbidden(`${path}.${list}`, "may not be specified when `type` is 'Pod'");
      continue;
    }
    for (const name of names) {
      const at = `${path}.${list}[${name}]`;
      if (!isLimitOnly(name)) yield* check(name, at);
      else
        yield forbidden(at, `${name} may only be specified in pod and container limits, not in a LimitRange`);
    }
  }
  const hasStorage = [item.min, item.max].some((list) => list?.['storage'] !== undefined);
  if (item.type === 'PersistentVolumeClaim' && !hasStorage) {
    const why = 'either minimum or maximum storage value is required, but neither was provided';
    yield required(`${path}.limits`, why);
  }
}

const WORDS = {
  min: 'min value',
  max: 'max value',
  defaultRequest: 'default request value',
  default: 'default value',
};
/**
 * In each row, the first field must not exceed the second. The third entry names the field on which the error
 * is reported.
 */
const ORDER = [
  ['min', 'max', 'min'],
  ['min', 'defaultRequest', 'defaultRequest'],
  ['defaultRequest', 'max', 'defaultRequest'],
  ['defaultRequest', 'default', 'defaultRequest'],
  ['min', 'default', 'default'],
  ['default', 'max', 'default'],
] as const;

function* validateLimitValues(item: LimitRangeItem, path: string): Errors {
  const isPod = item.type === 'Pod';
  const lists = isPod ? { ...item, default: undefined, defaultRequest: undefined } : item;
  const all = Object.assign({}, lists.min, lists.max, lists.default, lists.defaultRequest);
  for (const name of Object.keys({ ...all, ...lists.maxLimitRequestRatio })) {
    const valueOf = (list: keyof typeof WORDS) => ownValue(lists[list], name);
    for (const [low, high, at] of ORDER) {
      const [least, most] = [valueOf(low), valueOf(high)];
      if (!isQuantity(least) || !isQuantity(most) || compareQuantities(least, most) <= 0) continue;
      const than = high === 'default' && low === 'defaultRequest' ? 'default limit value' : WORDS[high];
      const why = `${WORDS[low]} ${least} is greater than ${than} ${most}`;
      yield invalid(`${path}.${at}[${name}]`, String(valueOf(at)), why);
    }
    yield* validateRatio(lists, name, `${path}.maxLimitRequestRatio[${name}]`);
    const [limit, request] = [valueOf('default'), valueOf('defaultRequest')];
    if (mayOvercommit(name) || !isQuantity(limit) || !isQuantity(request)) continue;
    if (compareQuantities(limit, request) !== 0) {
      const why = `default value ${limit} must equal to defaultRequest value ${request} in ${name}`;
      yield invalid(`${path}.defaultRequest[${name}]`, String(request), why);
    }
  }
}

/** `maxLimitRequestRatio` must be at least 1 and at most max/min. */
function* validateRatio(
  { maxLimitRequestRatio, min, max }: LimitRangeItem,
  name: string,
  path: string,
): Errors {
  const ratio = ownValue(maxLimitRequestRatio, name);
  if (!isQuantity(ratio)) return;
  if (compareQuantities(ratio, 1) < 0) yield invalid(path, String(ratio), `ratio ${ratio} is less than 1`);
  const [least, most] = [ownValue(min, name), ownValue(max, name)];
  if (!isQuantity(least) || !isQuantity(most)) return;
  const number = (amount: string | number) => Number(parseQuantity(amount).nanos) / 1e9;
  const highest = number(most) / number(least);
  if (number(ratio) > highest)
    yield invalid(path, String(ratio), `ratio ${ratio} is greater than max/min = ${highest.toFixed(6)}`);
}
