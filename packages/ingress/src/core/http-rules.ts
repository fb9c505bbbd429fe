import type { RequestFacts } from './match.ts';
import type {
  Cors,
  HeaderChange,
  HttpRules,
  PathChange,
  PathMatch,
  Redirect,
  ValueMatch,
  WeightedBackend,
} from './routes.ts';

export function matchesRules(rules: HttpRules, facts: RequestFacts): boolean {
  if (rules.method !== undefined && rules.method !== facts.method) return false;
  const holds = ({ value }: ValueMatch, given: string | undefined) =>
    given !== undefined && (typeof value === 'string' ? given === value : value.test(given));
  return (
    rules.headers.every((match) => holds(match, facts.header(match.name))) &&
    rules.query.every((match) => holds(match, facts.query(match.name)))
  );
}

// #region weights
/**
 * Chooses a backend by weight. `dice` is a random number in [0, 1). Returns undefined if all weights are
 * zero.
 */
export function pickBackend(backends: readonly WeightedBackend[], dice: number): WeightedBackend | undefined {
  const total = backends.reduce((sum, { weight }) => sum + weight, 0);
  let left = dice * total;
  for (const backend of backends) {
    if (left < backend.weight) return backend;
    left -= backend.weight;
  }
  return undefined;
}
// #endregion

type Headers = Readonly<Record<string, string | string[] | number | undefined>>;

/** Applies the changes in order and returns the resulting headers. */
export function changeHeaders<T extends Headers>(headers: T, changes: readonly HeaderChange[]): T {
  if (changes.length === 0) return headers;
  const changed: Record<string, string | string[] | number | undefined> = { ...headers };
  for (const { action, name, value } of changes) {
    if (action === 'remove') delete changed[name];
    else if (action === 'set' || changed[name] === undefined) changed[name] = value;
    // Cookies may contain commas, so Set-Cookie headers are not joined into one.
    else if (name === 'set-cookie') changed[name] = [changed[name], value].flat().map(String);
    else changed[name] = [changed[name], value].flat().join(',');
  }
  return changed as T;
}

/** Replaces the matched prefix or the whole path. */
export function changePath(change: PathChange | undefined, match: PathMatch, path: string): string {
  if (change === undefined) return path;
  if (change.type === 'full') return change.path;
  const rest = path.slice(match.path.replace(/\/+$/, '').length).replace(/^\/+/, '');
  const prefix = change.path.replace(/\/+$/, '');
  if (rest === '') return change.path === '' ? '/' : change.path;
  return `${prefix}/${rest}`;
}

export interface Place {
  readonly isTls: boolean;
  /** The host as the client sent it, with its port. */
  readonly authority: string;
  /** The listener's port. */
  readonly port: number;
  /** The port that the client uses for HTTPS. */
  readonly tlsPort: number;
  readonly path: string;
  readonly query: string;
}

/** Returns the URL to redirect the client to. Parts that the rule does not set are taken from the request. */
export function redirectLocation(rule: Redirect, match: PathMatch, place: Place): string {
  const scheme = rule.scheme ?? (place.isTls ? 'https' : 'http');
  const [, host = place.authority, givenPort] = /^(.*?)(?::(\d+))?$/.exec(place.authority) ?? [];
  const usual = scheme === 'https' ? 443 : 80;
  // Prefer the port in the client's request to the listener's port. They can differ, for example if the
  // client connects through one of a lab's loopback ports.
  const ofScheme = scheme === 'https' ? place.tlsPort : usual;
  const own = rule.scheme === undefined ? Number(givenPort ?? place.port) : ofScheme;
  const port = rule.port ?? own;
  const path = changePath(rule.path, match, place.path);
  return `${scheme}://${rule.hostname ?? host}${port === usual ? '' : `:${port}`}${path}${place.query}`;
}

/** Returns the CORS headers for a cross-origin request, or undefined if the origin is not allowed. */
export function corsHeaders(
  cors: Cors,
  facts: RequestFacts,
  isPreflight: boolean,
): Record<string, string> | undefined {
  const origin = facts.header('origin');
  if (origin === undefined || !cors.origins.some((allowed) => originMatches(allowed, origin)))
    return undefined;
  const answer: Record<string, string> = {
    'access-control-allow-origin': cors.origins.includes('*') && !cors.allowsCredentials ? '*' : origin,
    ...(cors.allowsCredentials ? { 'access-control-allow-credentials': 'true' } : {}),
    ...(cors.exposed.length > 0 ? { 'access-control-expose-headers': cors.exposed.join(', ') } : {}),
  };
  if (!isPreflight) return answer;
  const asked = (name: string) => facts.header(`access-control-request-${name}`);
  // If credentials are allowed, echo the requested value instead of `*`, because browsers reject the wildcard
  // for requests with credentials.
  const list = (allowed: readonly string[], name: string) =>
    allowed.includes('*') ? (cors.allowsCredentials ? asked(name) : '*') : allowed.join(', ');
  const methods = list(cors.methods, 'method');
  const headers = list(cors.headers, 'headers');
  return {
    ...answer,
    ...(methods ? { 'access-control-allow-methods': methods } : {}),
    ...(headers ? { 'access-control-allow-headers': headers } : {}),
    'access-control-max-age': String(cors.maxAgeSeconds),
  };
}

/** `https://*.example.org` matches every subdomain of example.org. */
function originMatches(allowed: string, origin: string): boolean {
  if (allowed === '*' || allowed === origin) return true;
  const star = allowed.indexOf('*');
  if (star < 0) return false;
  const [before, after] = [allowed.slice(0, star), allowed.slice(star + 1)];
  return origin.length > before.length + after.length && origin.startsWith(before) && origin.endsWith(after);
}

/**
 * Returns the CORS headers of ingress-nginx. They are the same for all responses, and `*` is not replaced by
 * the origin.
 */
export function nginxCorsHeaders(cors: Cors, facts: RequestFacts): Record<string, string> | undefined {
  const origin = cors.origins.includes('*') ? '*' : (facts.header('origin') ?? '');
  // A wildcard stands for one DNS label.
  const forms = [origin, origin.replace(/(?<=:\/\/)[a-z\d-]+(?=\.)/i, '*')].map((text) => text.toLowerCase());
  if (!cors.origins.some((allowed) => forms.includes(allowed.toLowerCase()))) return undefined;

  return {
    'access-control-allow-origin': origin,
    ...(cors.allowsCredentials ? { 'access-control-allow-credentials': 'true' } : {}),
    ...(cors.exposed.length > 0 ? { 'access-control-expose-headers': cors.exposed.join(', ') } : {}),
    'access-control-allow-methods': cors.methods.join(', '),
    'access-control-allow-headers': cors.headers.join(','),
    'access-control-max-age': String(cors.maxAgeSeconds),
  };
}
