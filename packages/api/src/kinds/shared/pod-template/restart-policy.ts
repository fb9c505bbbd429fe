/** Validates a container's `restartPolicy`, `restartPolicyRules` and `resizePolicy`. */
import { invalid, required, unique, withPaths } from '../../../field-errors.ts';
import type { Container } from '../../../generated/types.ts';
import { atMostItems, type Errors, oneOf, optionalOneOf } from '../checks.ts';

const POLICIES = ['Always', 'Never', 'OnFailure'];
const ACTIONS = ['Restart', 'RestartAllContainers'];
const RULES_MAX = 20;
const EXIT_CODES_MAX = 255;

export function* validateContainerRestartPolicy(container: Container, path: string): Errors {
  const { restartPolicy, restartPolicyRules: rules = [] } = container;
  yield* optionalOneOf(`${path}.restartPolicy`, restartPolicy, POLICIES);
  if (rules.length === 0) return;
  if (restartPolicy === undefined)
    yield required(`${path}.restartPolicy`, 'must specify restartPolicy when restart rules are used');
  const rulesPath = `${path}.restartPolicyRules`;
  yield* atMostItems(rulesPath, rules, RULES_MAX);
  for (const [{ action, exitCodes }, at] of withPaths(rules, rulesPath)) {
    yield* optionalOneOf(`${at}.action`, action ?? '', ACTIONS);
    if (exitCodes === undefined) {
      yield required(`${at}.exitCodes`, 'must be specified');
      continue;
    }
    yield* optionalOneOf(`${at}.exitCodes.operator`, exitCodes.operator ?? '', ['In', 'NotIn']);
    yield* atMostItems(`${at}.exitCodes.values`, exitCodes.values ?? [], EXIT_CODES_MAX);
  }
}

const RESIZABLE = ['cpu', 'memory'];
const RESIZE_POLICIES = ['NotRequired', 'RestartContainer'];

export function* validateResizePolicy(
  policies: Container['resizePolicy'],
  podRestartPolicy: string | undefined,
  path: string,
): Errors {
  const seen = new Set<string>();
  for (const [index, { resourceName, restartPolicy }] of (policies ?? []).entries()) {
    yield* unique(`${path}[${index}]`, resourceName, seen);
    yield* oneOf(path, resourceName, RESIZABLE);
    yield* oneOf(path, restartPolicy, RESIZE_POLICIES);
    if (podRestartPolicy === 'Never' && restartPolicy !== 'NotRequired')
      yield invalid(path, restartPolicy, "must be 'NotRequired' when pod `restartPolicy` is 'Never'");
  }
}
