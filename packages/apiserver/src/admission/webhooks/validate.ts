/** Upstream's validation of webhook configurations. */
import {
  dns1123SubdomainErrors,
  duplicate,
  type FieldError,
  invalid,
  required,
  validateEach,
} from '@kubelab/api';
import { optionalOneOf } from '@kubelab/api/server';
import { REVIEW_VERSIONS } from '../../core/review-version.ts';
import { clientConfigErrors, reviewVersionErrors } from '../../outbound/client-config.ts';
import { environmentOf } from '../expressions.ts';
import { conditionErrors, ruleErrors, selectorErrors } from '../policies/validate-matching.ts';
import type { AnyWebhook } from './hook.ts';

const SIDE_EFFECTS = ['None', 'NoneOnDryRun'];
const TIMEOUT_DEFAULT_SECONDS = 10;
const TIMEOUT_MAX_SECONDS = 30;
const NAME_SEGMENTS_MIN = 3;

export function* webhookErrors(webhooks: readonly AnyWebhook[]): Generator<FieldError> {
  for (const [i, webhook] of webhooks.entries()) {
    const at = `webhooks[${i}]`;
    // Decoded objects may lack fields that their TypeScript types declare as required.
    const given: Partial<AnyWebhook> = webhook;
    const { name = '', rules = [], sideEffects, timeoutSeconds = TIMEOUT_DEFAULT_SECONDS } = given;
    yield* nameErrors(name, `${at}.name`);
    yield* validateEach(rules, `${at}.rules`, ruleErrors);
    yield* optionalOneOf(`${at}.failurePolicy`, given.failurePolicy, ['Fail', 'Ignore']);
    yield* optionalOneOf(`${at}.matchPolicy`, given.matchPolicy, ['Equivalent', 'Exact']);
    if (!sideEffects) yield required(`${at}.sideEffects`, `must specify one of ${SIDE_EFFECTS.join(', ')}`);
    else yield* optionalOneOf(`${at}.sideEffects`, sideEffects, SIDE_EFFECTS);
    if (timeoutSeconds < 1 || timeoutSeconds > TIMEOUT_MAX_SECONDS) {
      const detail = `the timeout value must be between 1 and ${TIMEOUT_MAX_SECONDS} seconds`;
      yield invalid(`${at}.timeoutSeconds`, timeoutSeconds, detail);
    }
    yield* selectorErrors(webhook, at);
    yield* optionalOneOf(`${at}.reinvocationPolicy`, given.reinvocationPolicy, ['IfNeeded', 'Never']);
    yield* clientConfigErrors(given.clientConfig ?? {}, `${at}.clientConfig`);
    yield* conditionErrors(given.matchConditions, `${at}.matchConditions`, environmentOf({}));
    yield* versionErrors(given.admissionReviewVersions ?? [], `${at}.admissionReviewVersions`);
    if (name !== '' && webhooks.findIndex((one) => one.name === name) < i)
      yield duplicate(`${at}.name`, name);
  }
}

function* nameErrors(name: string, field: string): Generator<FieldError> {
  const found = dns1123SubdomainErrors(name);
  if (name === '') yield required(field);
  else if (found.length > 0) yield invalid(field, name, found.join(','));
  else if (name.split('.').length < NAME_SEGMENTS_MIN)
    yield invalid(field, name, 'should be a domain with at least three segments separated by dots');
}

function* versionErrors(versions: readonly string[], field: string): Generator<FieldError> {
  const known = REVIEW_VERSIONS.join(', ');
  if (versions.length === 0) {
    yield required(field, `must specify one of ${known}`);
    return;
  }
  yield* reviewVersionErrors(versions, field);
  if (!versions.some((version) => REVIEW_VERSIONS.includes(version)))
    yield invalid(field, versions, `must include at least one of ${known}`);
}
