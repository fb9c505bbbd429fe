import { parseConfig } from '@kubelab/api/config-file';
import {
  dns1123SubdomainErrors,
  duplicate,
  type FieldError,
  fieldErrorsMessage,
  invalid,
  notSupported,
  required,
  tooMany,
  withPaths,
} from '@kubelab/api';
import { DYN, Environment } from '@kubelab/cel';
import { parseDuration } from '@kubelab/component-base';
import { expressionProblems } from '../core/expression-problems.ts';
import { reviewVersionOf } from '../core/review-version.ts';
import { checkConfiguration, type Shape } from '../core/unknown-fields.ts';
import { remoteOf } from '../outbound/json-client.ts';
import { AUTHORIZATION_MODES, type AuthorizationMode } from './modes.ts';
import type { WebhookAuthorizerConfig } from './webhook.ts';

/** One authorizer in the chain. Authorizers are called in order. */
export type AuthorizerEntry =
  | { readonly type: Exclude<AuthorizationMode, 'Webhook'> }
  | { readonly type: 'Webhook'; readonly webhook: WebhookAuthorizerConfig };

interface WebhookFields {
  readonly authorizedTTL?: string;
  readonly unauthorizedTTL?: string;
  readonly cacheAuthorizedRequests?: boolean;
  readonly cacheUnauthorizedRequests?: boolean;
  readonly timeout?: string;
  readonly subjectAccessReviewVersion?: string;
  readonly matchConditionSubjectAccessReviewVersion?: string;
  readonly failurePolicy?: string;
  readonly connectionInfo?: { readonly type?: string; readonly kubeConfigFile?: string };
  readonly matchConditions?: readonly { readonly expression?: string }[];
}

interface Entry {
  readonly type?: string;
  readonly name?: string;
  readonly webhook?: WebhookFields;
}

const SHAPE: Shape = {
  apiVersion: true,
  kind: true,
  authorizers: [
    {
      type: true,
      name: true,
      webhook: {
        authorizedTTL: true,
        unauthorizedTTL: true,
        timeout: true,
        failurePolicy: true,
        cacheAuthorizedRequests: true,
        cacheUnauthorizedRequests: true,
        subjectAccessReviewVersion: true,
        matchConditionSubjectAccessReviewVersion: true,
        connectionInfo: { type: true, kubeConfigFile: true },
        matchConditions: [{ expression: true }],
      },
    },
  ],
};
const TIMEOUT_MS_MAX = 30_000;
const CONDITIONS_MAX = 64;
const REQUEST = new Environment({ variables: { request: DYN } });

/** Reads `--authorization-config`. Throws an Error that names the invalid fields. */
export function authorizersOf(text: string, readFile: (path: string) => Buffer): AuthorizerEntry[] {
  const config = parseConfig(text, { dropsEmpty: {} }) as {
    apiVersion?: string;
    kind?: string;
    authorizers?: readonly Entry[];
  };
  checkConfiguration(config, 'AuthorizationConfiguration', SHAPE);
  const list = config.authorizers ?? [];
  const problems = [...entryProblems(list)];
  if (problems.length > 0) throw new Error(fieldErrorsMessage(problems));
  return list.map(({ type, name = '', webhook = {} }) => {
    if (type !== 'Webhook') return { type: type as Exclude<AuthorizationMode, 'Webhook'> };
    const { connectionInfo, failurePolicy, matchConditions = [] } = webhook;
    // Zero selects the default. Only the flags turn the cache off.
    const ttlMs = (isCached: boolean | undefined, text: string | undefined, defaultMs: number) =>
      isCached === false ? 0 : parseDuration(text ?? '') || defaultMs;
    return {
      type,
      webhook: {
        name,
        remote: remoteOf(readFile(connectionInfo?.kubeConfigFile ?? ''), readFile),
        version: reviewVersionOf(webhook.subjectAccessReviewVersion),
        timeoutMs: parseDuration(webhook.timeout ?? '3s') ?? 0,
        authorizedTtlMs: ttlMs(webhook.cacheAuthorizedRequests, webhook.authorizedTTL, 5 * 60_000),
        unauthorizedTtlMs: ttlMs(webhook.cacheUnauthorizedRequests, webhook.unauthorizedTTL, 30_000),
        failurePolicy: failurePolicy === 'Deny' ? 'Deny' : 'NoOpinion',
        matchConditions: matchConditions.map(({ expression = '' }) => expression),
      },
    };
  });
}

function* entryProblems(entries: readonly Entry[]): Iterable<FieldError> {
  if (entries.length === 0) yield required('authorizers', 'at least one authorization mode must be defined');
  const types = new Set<string>();
  const names = new Set<string>();
  for (const [{ type, name, webhook }, at] of withPaths(entries, 'authorizers')) {
    if (!type) yield required(`${at}.type`);
    else if (!AUTHORIZATION_MODES.some((mode) => mode === type))
      yield notSupported(`${at}.type`, type, AUTHORIZATION_MODES.toSorted());
    else if (types.has(type) && type !== 'Webhook') yield duplicate(`${at}.type`, type);
    else {
      types.add(type);
      const wrong = dns1123SubdomainErrors(name ?? '');
      if (!name) yield required(`${at}.name`);
      else if (names.has(name)) yield duplicate(`${at}.name`, name);
      else if (wrong.length > 0)
        yield invalid(`${at}.name`, name, `authorizer name is invalid: ${wrong.join(', ')}`);
      names.add(name ?? '');
      if (type === 'Webhook' && webhook === undefined)
        yield required(`${at}.webhook`, 'required when type=Webhook');
      else if (type === 'Webhook') yield* webhookProblems(webhook ?? {}, at);
      else if (webhook !== undefined)
        yield invalid(`${at}.webhook`, 'non-null', 'may only be specified when type=Webhook');
    }
  }
}

/** Fields that upstream requires are optional here if they have an obvious default. */
function* webhookProblems(webhook: WebhookFields, at: string): Iterable<FieldError> {
  const { timeout = '3s', connectionInfo, failurePolicy, matchConditions = [] } = webhook;
  const timeoutMs = parseDuration(timeout);
  if (timeoutMs === undefined || timeoutMs <= 0 || timeoutMs > TIMEOUT_MS_MAX)
    yield invalid(`${at}.timeout`, timeout, 'must be > 0s and <= 30s');
  for (const field of ['authorizedTTL', 'unauthorizedTTL'] as const)
    if (webhook[field] !== undefined && (parseDuration(webhook[field]) ?? -1) < 0)
      yield invalid(`${at}.${field}`, webhook[field], 'must be > 0s');
  const versions = {
    subjectAccessReviewVersion: ['v1', 'v1beta1'],
    matchConditionSubjectAccessReviewVersion: ['v1'],
  };
  for (const field of ['subjectAccessReviewVersion', 'matchConditionSubjectAccessReviewVersion'] as const)
    if (webhook[field] !== undefined && !versions[field].includes(webhook[field]))
      yield notSupported(`${at}.${field}`, webhook[field], versions[field]);
  if (!failurePolicy) yield required(`${at}.failurePolicy`);
  else if (failurePolicy !== 'NoOpinion' && failurePolicy !== 'Deny')
    yield notSupported(`${at}.failurePolicy`, failurePolicy, ['NoOpinion', 'Deny']);
  const type = connectionInfo?.type;
  if (!type) yield required(`${at}.connectionInfo.type`);
  else if (type !== 'KubeConfigFile')
    yield notSupported(`${at}.connectionInfo.type`, type, ['KubeConfigFile']);
  else if (!connectionInfo?.kubeConfigFile) yield required(`${at}.connectionInfo.kubeConfigFile`);
  if (matchConditions.length > CONDITIONS_MAX) {
    yield tooMany(`${at}.matchConditions`, matchConditions.length, CONDITIONS_MAX);
    return;
  }
  const seen = new Set<string>();
  for (const [index, { expression = '' }] of matchConditions.entries()) {
    const field = `${at}.matchConditions[${index}].expression`;
    if (expression.trim() === '') yield required(field);
    else if (seen.has(expression)) yield duplicate(field, expression);
    else yield* expressionProblems(expression, field, REQUEST, 'bool');
    seen.add(expression);
  }
}
