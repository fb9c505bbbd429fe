/**
 * Validates issuers of ID tokens in an AuthenticationConfiguration (upstream:
 * `apiserver/pkg/apis/apiserver/validation`).
 */
import { duplicate, type FieldError, invalid, required, tooMany, unique, withPaths } from '@kubelab/api';
import { certificateOfDer, pemBlocks } from '@kubelab/api/x509';
import { DYN, Environment, mapOf, STRING } from '@kubelab/cel';
import { attempt } from '@kubelab/component-base';
import { expressionProblems } from '../../core/expression-problems.ts';
import type { ClaimOrExpression, JwtIssuer } from './jwt-issuer.ts';

const ISSUERS_MAX = 64;
export const CLAIMS = new Environment({ variables: { claims: mapOf(STRING, DYN) } });
export const USER = new Environment({ variables: { user: DYN } });
/** Matches a domain-prefixed path, such as `example.com/foo`. */
const DOMAIN_PATH = /^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*\/.+$/i;

/**
 * Validates the `jwt` entries. `disallowed` lists the service account token issuers, which the entries must
 * not use.
 */
export function* issuerProblems(
  issuers: readonly Partial<JwtIssuer>[],
  disallowed: readonly string[],
): Iterable<FieldError> {
  if (issuers.length > ISSUERS_MAX) {
    yield tooMany('jwt', issuers.length, ISSUERS_MAX);
    return;
  }
  const urls = new Set<string>();
  const discoveryUrls = new Set<string>();
  for (const [each, at] of withPaths(issuers, 'jwt')) {
    yield* endpointProblems(each.issuer, `${at}.issuer`, disallowed);
    yield* claimRuleProblems(each.claimValidationRules ?? [], `${at}.claimValidationRules`);
    yield* mappingProblems(each, `${at}.claimMappings`);
    yield* userRuleProblems(each.userValidationRules ?? [], `${at}.userValidationRules`);
    const { url = '', discoveryURL } = each.issuer ?? {};
    yield* unique(`${at}.issuer.url`, url, urls);
    if (!discoveryURL) continue;
    yield* unique(`${at}.issuer.discoveryURL`, discoveryURL, discoveryUrls);
  }
}

function* endpointProblems(
  issuer: Partial<JwtIssuer['issuer']> | undefined,
  at: string,
  disallowed: readonly string[],
): Iterable<FieldError> {
  const { url, discoveryURL, audiences = [], audienceMatchPolicy, certificateAuthority } = issuer ?? {};
  if (!url) yield required(`${at}.url`);
  else {
    const list = disallowed.toSorted().join(' ');
    if (disallowed.includes(url))
      yield invalid(`${at}.url`, url, `URL must not overlap with disallowed issuers: [${list}]`);
    yield* urlProblems(url, `${at}.url`);
  }
  if (discoveryURL) {
    const bare = (text: string) => text.replace(/\/+$/, '');
    if (url && bare(url) === bare(discoveryURL))
      yield invalid(`${at}.discoveryURL`, discoveryURL, 'discoveryURL must be different from URL');
    yield* urlProblems(discoveryURL, `${at}.discoveryURL`);
  }
  if (audiences.length === 0) yield required(`${at}.audiences`, `at least one ${at}.audiences is required`);
  const seen = new Set<string>();
  for (const [index, audience] of audiences.entries()) {
    if (audience === '') yield required(`${at}.audiences[${index}]`);
    yield* unique(`${at}.audiences[${index}]`, audience, seen);
  }
  const policy = audienceMatchPolicy ?? '';
  if (audiences.length > 1 && policy !== 'MatchAny') {
    const why = 'audienceMatchPolicy must be MatchAny for multiple audiences';
    yield invalid(`${at}.audienceMatchPolicy`, policy, why);
  }
  if (audiences.length === 1 && policy !== '' && policy !== 'MatchAny') {
    const why = 'audienceMatchPolicy must be empty or MatchAny for single audience';
    yield invalid(`${at}.audienceMatchPolicy`, policy, why);
  }
  if (certificateAuthority && !hasCertificates(certificateAuthority)) {
    const why = 'data does not contain any valid RSA or ECDSA certificates';
    yield invalid(`${at}.certificateAuthority`, '<omitted>', why);
  }
}

function hasCertificates(pem: string): boolean {
  const found = [...pemBlocks(pem)].filter(({ type }) => type === 'CERTIFICATE');
  return found.length > 0 && found.every(({ bytes }) => attempt(() => certificateOfDer(bytes)) !== undefined);
}

function* urlProblems(text: string, at: string): Iterable<FieldError> {
  if (!URL.canParse(text)) {
    yield invalid(at, text, `parse ${JSON.stringify(text)}: invalid URL`);
    return;
  }
  const url = new URL(text);
  if (url.protocol !== 'https:') yield invalid(at, text, 'URL scheme must be https');
  if (url.username !== '' || url.password !== '')
    yield invalid(at, text, 'URL must not contain a username or password');
  if (url.search !== '') yield invalid(at, text, 'URL must not contain a query');
  if (url.hash !== '') yield invalid(at, text, 'URL must not contain a fragment');
}

function* claimRuleProblems(
  rules: NonNullable<JwtIssuer['claimValidationRules']>,
  path: string,
): Iterable<FieldError> {
  const seen = new Set<string>();
  for (const [{ claim, requiredValue, expression, message }, at] of withPaths(rules, path)) {
    if (claim && expression) yield invalid(at, claim, "claim and expression can't both be set");
    else if (claim) {
      if (message) yield invalid(`${at}.message`, message, 'may not be specified when claim is set');
      if (seen.has(`claim ${claim}`)) yield duplicate(`${at}.claim`, claim);
      seen.add(`claim ${claim}`);
    } else if (expression) {
      if (requiredValue)
        yield invalid(`${at}.requiredValue`, requiredValue, 'may not be specified when expression is set');
      if (seen.has(expression)) yield duplicate(`${at}.expression`, expression);
      else yield* expressionProblems(expression, `${at}.expression`, CLAIMS, 'bool');
      seen.add(expression);
    } else yield required(at, 'claim or expression is required');
  }
}

function* userRuleProblems(
  rules: NonNullable<JwtIssuer['userValidationRules']>,
  path: string,
): Iterable<FieldError> {
  const seen = new Set<string>();
  for (const [index, { expression }] of rules.entries()) {
    const at = `${path}[${index}].expression`;
    if (!expression) yield required(at);
    else if (seen.has(expression)) yield duplicate(at, expression);
    else yield* expressionProblems(expression, at, USER, 'bool');
    seen.add(expression);
  }
}

function* mappingProblems(issuer: Partial<JwtIssuer>, at: string): Iterable<FieldError> {
  const { username, groups, uid, extra = [] } = issuer.claimMappings ?? {};
  yield* claimOrExpressionProblems(username ?? {}, `${at}.username`, true);
  yield* claimOrExpressionProblems(groups ?? {}, `${at}.groups`, false);
  if (uid?.claim && uid.expression) yield invalid(`${at}.uid`, '', "claim and expression can't both be set");
  else if (uid?.expression) yield* expressionProblems(uid.expression, `${at}.uid.expression`, CLAIMS);
  const keys = new Set<string>();
  for (const [{ key = '', valueExpression }, each] of withPaths(extra, `${at}.extra`)) {
    if (key === '') yield required(`${each}.key`);
    else if (!DOMAIN_PATH.test(key))
      yield invalid(`${each}.key`, key, 'must be a domain-prefixed path (such as "acme.io/foo")');
    if (key !== key.toLowerCase()) yield invalid(`${each}.key`, key, 'must be lowercase');
    if (/^([^/]*\.)?(kubernetes|k8s)\.io\//.test(key)) {
      const why = 'k8s.io, kubernetes.io and their subdomains are reserved for Kubernetes use';
      yield invalid(`${each}.key`, key, why);
    }
    if (keys.has(key)) yield duplicate(`${each}.key`, key);
    else if (!valueExpression) yield required(`${each}.valueExpression`);
    else yield* expressionProblems(valueExpression, `${each}.valueExpression`, CLAIMS);
    keys.add(key);
  }
  yield* emailProblems(issuer, at);
}

/**
 * If the username comes from the email claim, `email_verified` must be checked too: an unverified address
 * could belong to anyone.
 */
function* emailProblems(issuer: Partial<JwtIssuer>, at: string): Iterable<FieldError> {
  const { username, extra = [] } = issuer.claimMappings ?? {};
  const source = username?.expression ?? '';
  if (!/\bclaims\.\??email\b/.test(source)) return;
  const others = [
    source,
    ...extra.map(({ valueExpression }) => valueExpression),
    ...(issuer.claimValidationRules ?? []).map(({ expression }) => expression),
  ];
  if (others.some((one) => /\bclaims\.\??email_verified\b/.test(one ?? ''))) return;
  const places =
    'claimMappings.username.expression or claimMappings.extra[*].valueExpression or claimValidationRules[*].expression';
  const why = `claims.email_verified must be used in ${places} when claims.email is used in claimMappings.username.expression`;
  yield invalid(`${at}.username.expression`, source, why);
}

function* claimOrExpressionProblems(
  { claim, prefix, expression }: ClaimOrExpression,
  at: string,
  isRequired: boolean,
): Iterable<FieldError> {
  if (claim && expression) yield invalid(at, '', "claim and expression can't both be set");
  else if (expression) {
    if (prefix !== undefined)
      yield invalid(`${at}.prefix`, prefix, 'may not be specified when expression is set');
    yield* expressionProblems(expression, `${at}.expression`, CLAIMS);
  } else if (claim) {
    const why = 'prefix is required when claim is set. It can be set to an empty string to disable prefixing';
    if (prefix === undefined) yield required(`${at}.prefix`, why);
  } else if (isRequired) yield required(at, 'claim or expression is required');
}
