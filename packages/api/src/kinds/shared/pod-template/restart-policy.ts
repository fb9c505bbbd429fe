/** Validates the restart policies of single containers, with rules by exit code, and the policy for resizing. */
import { duplicate, invalid, notSupported, required, tooMany } from '../../../field-errors.ts';
import type { Container } from '../../../generated/types.ts';
import { type Errors, oneOf, optionalOneOf } from '../checks.ts';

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
  if (rules.length > RULES_MAX) yield tooMany(rulesPath, rules.length, RULES_MAX);
  for (const [index, { action, exitCodes }] of rules.entries()) {
    const at = `${rulesPath}[${index}]`;
    if (!ACTIONS.includes(action)) yield notSupported(`${at}.action`, action ?? '', ACTIONS);
    if (exitCodes === undefined) {
      yield required(`${at}.exitCodes`, 'must be specified');
      continue;
    }
    if (exitCodes.operator !== 'In' && exitCodes.operator !== 'NotIn')
      yield notSupported(`${at}.exitCodes.operator`, exitCodes.operator ?? '', ['In', 'NotIn']);
    const count = (exitCodes.values ?? []).length;
    if (count > EXIT_CODES_MAX) yield tooMany(`${at}.exitCodes.values`, count, EXIT_CODES_MAX);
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
    if (seen.has(resourceName)) yield duplicate(`${path}[${index}]`, resourceName);
    seen.add(resourceName);
    yield* oneOf(path, resourceName, RESIZABLE);
    yield* oneOf(path, restartPolicy, RESIZE_POLICIES);
    if (podRestartPolicy === 'Never' && restartPolicy !== 'NotRequired')
      yield invalid(path, restartPolicy, "must be 'NotRequired' when `restartPolicy` is 'Never'");
  }
}
