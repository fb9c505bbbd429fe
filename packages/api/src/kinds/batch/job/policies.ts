/**
 * Validates the rules for an early failure (`podFailurePolicy`) and an early success (`successPolicy`) of a
 * job.
 */
import { duplicate, invalid, OMITTED, required, tooLong, withPaths } from '../../../field-errors.ts';
import type { JobSpec, PodFailurePolicyRule } from '../../../generated/types.ts';
import { atMostItems, type Errors, nonNegative, oneOf, qualifiedName } from '../../shared/checks.ts';
import { countIndexes } from './indexes.ts';

const RULES_MAX = 20;
const EXIT_CODES_MAX = 255;
const PATTERNS_MAX = 20;
const INDEXES_CHARACTERS_MAX = 64 * 1024;
const ACTIONS = ['Count', 'FailIndex', 'FailJob', 'Ignore'];

export function* validateFailurePolicy(spec: JobSpec, path: string): Errors {
  const rules = spec.podFailurePolicy?.rules ?? [];
  yield* atMostItems(`${path}.rules`, rules, RULES_MAX);
  const pod = spec.template?.spec;
  const names = [...(pod?.containers ?? []), ...(pod?.initContainers ?? [])].map(({ name }) => name);
  for (const [rule, at] of withPaths(rules, `${path}.rules`)) {
    yield* oneOf(`${at}.action`, rule.action, ACTIONS);
    if (rule.action === 'FailIndex' && spec.backoffLimitPerIndex === undefined)
      yield invalid(`${at}.action`, rule.action, 'requires the backoffLimitPerIndex to be set');
    if (rule.onExitCodes !== undefined)
      yield* validateExitCodes(rule.onExitCodes, names, `${at}.onExitCodes`);
    yield* validateConditions(rule.onPodConditions ?? [], `${at}.onPodConditions`);
    const hasConditions = (rule.onPodConditions ?? []).length > 0;
    if (rule.onExitCodes !== undefined && hasConditions)
      yield invalid(at, OMITTED, 'specifying both OnExitCodes and OnPodConditions is not supported');
    if (rule.onExitCodes === undefined && !hasConditions)
      yield invalid(at, OMITTED, 'specifying one of OnExitCodes and OnPodConditions is required');
  }
}

function* validateExitCodes(
  { operator, containerName, values }: NonNullable<PodFailurePolicyRule['onExitCodes']>,
  names: readonly string[],
  path: string,
): Errors {
  yield* oneOf(`${path}.operator`, operator, ['In', 'NotIn']);
  if (containerName !== undefined && !names.includes(containerName)) {
    const why = 'must be one of the container or initContainer names in the pod template';
    yield invalid(`${path}.containerName`, containerName, why);
  }
  if (values.length === 0) yield invalid(`${path}.values`, values, 'at least one value is required');
  yield* atMostItems(`${path}.values`, values, EXIT_CODES_MAX);
  for (const [index, code] of values.entries()) {
    if (operator === 'In' && code === 0)
      yield invalid(`${path}.values[${index}]`, code, 'must not be 0 for the In operator');
    if (values.indexOf(code) !== index) yield duplicate(`${path}.values[${index}]`, code);
  }
  if (values.some((code, index) => index > 0 && (values[index - 1] ?? code) > code))
    yield invalid(`${path}.values`, values, 'must be ordered');
}

function* validateConditions(
  patterns: NonNullable<PodFailurePolicyRule['onPodConditions']>,
  path: string,
): Errors {
  yield* atMostItems(path, patterns, PATTERNS_MAX);
  for (const [index, { type, status }] of patterns.entries()) {
    yield* qualifiedName(`${path}[${index}].type`, type);
    yield* oneOf(`${path}[${index}].status`, status, ['False', 'True', 'Unknown']);
  }
}

export function* validateSuccessPolicy(spec: JobSpec, path: string): Errors {
  if (spec.successPolicy === undefined) return;
  if (spec.completionMode !== 'Indexed') {
    yield invalid(path, spec.successPolicy, 'requires indexed completion mode');
    return;
  }
  const rules = spec.successPolicy.rules ?? [];
  if (rules.length === 0) {
    const why = 'at least one rules must be specified when the successPolicy is specified';
    yield required(`${path}.rules`, why);
  }
  yield* atMostItems(`${path}.rules`, rules, RULES_MAX);
  for (const [{ succeededCount: count, succeededIndexes: indexes }, at] of withPaths(
    rules,
    `${path}.rules`,
  )) {
    const completions = spec.completions ?? 0;
    if (count === undefined && indexes === undefined)
      yield required(at, 'at least one of succeededCount or succeededIndexes must be specified');
    let listed = completions;
    if (indexes !== undefined) {
      if (indexes.length > INDEXES_CHARACTERS_MAX)
        yield tooLong(`${at}.succeededIndexes`, INDEXES_CHARACTERS_MAX);
      const found = countIndexes(indexes, completions);
      if (typeof found === 'string') {
        const why = `error parsing succeededIndexes: ${found}`;
        yield invalid(`${at}.succeededIndexes`, indexes, why);
      } else listed = found;
    }
    yield* nonNegative(`${at}.succeededCount`, count);
    if (count === undefined || count <= listed) continue;
    const what =
      count > completions
        ? `${completions} (the number of specified completions)`
        : `${listed} (the number of indexes in the specified succeededIndexes field)`;
    yield invalid(`${at}.succeededCount`, count, `must be less than or equal to ${what}`);
  }
}
