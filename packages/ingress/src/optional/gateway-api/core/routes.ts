import { objectKey } from '@kubelab/api';
import { isGranted } from '@kubelab/api/gateway-rules';
import { pathPattern } from '@kubelab/api/ingress';
import type { DeepReadonly } from '@kubelab/client';
import { parseDuration } from '@kubelab/component-base';
import type {
  HeaderChange,
  HttpRules,
  PathChange,
  PathMatch,
  Route,
  RouteOptions,
  Upstream,
  ValueMatch,
  WeightedBackend,
} from '../../../core/routes.ts';
import { targetsOf } from '../../../core/services.ts';
import type { BackendSources } from './backend-tls.ts';
import {
  type BackendReference,
  type Condition,
  type HeaderModifier,
  type HttpFilter,
  type HttpMatch,
  type HttpRoute,
  type HttpRule,
  type PathModifier,
  resolvedCondition,
  type RouteKind,
  type RouteObject,
  type StreamRoute,
  type TextMatch,
  unresolved,
} from './types.ts';

/** The compiled rules of one route, and the errors in its references. */
export interface CompiledRoute {
  /** Empty for a route that forwards whole connections or datagrams. */
  readonly routes: readonly Route[];
  /** The backends for connections or datagrams. Empty for an HTTPRoute or a GRPCRoute. */
  readonly backends: readonly WeightedBackend[];
  readonly resolved: Condition;
  /**
   * Set if the route requires an unsupported feature. The route is then not accepted, and its requests get an
   * error.
   */
  readonly unsupported: string | undefined;
}

const SILENCE_MS = 60_000;
const FILTERS = new Set([
  'RequestHeaderModifier',
  'ResponseHeaderModifier',
  'RequestRedirect',
  'URLRewrite',
  'RequestMirror',
  'CORS',
]);

export function compileRoute(
  kind: RouteKind,
  route: DeepReadonly<HttpRoute>,
  sources: BackendSources,
): CompiledRoute {
  const failures: Condition[] = [];
  const upstream: FindUpstream = (reference) => findUpstream(kind, route, reference, sources, failures);
  let unsupported: string | undefined;
  const routes = (route.spec.rules ?? [{}]).flatMap((rule) => {
    const filters = [
      ...(rule.filters ?? []),
      ...(rule.backendRefs ?? []).flatMap((backend) => backend.filters ?? []),
    ];
    unsupported ??= filters.find(({ type }) => !FILTERS.has(type))?.type;
    const shared = rulesOf(rule, upstream);
    return (rule.matches ?? [{}]).flatMap((match) => {
      const path = pathMatch(match);
      if (path === undefined) {
        unsupported ??= `the path ${match.path?.value}`;
        return [];
      }
      const options = optionsOf(rule, kind === 'GRPCRoute');
      const http = { ...shared, ...matchRules(match) };
      return [{ ingress: objectKey(route), path, upstream: NOWHERE, options, http }];
    });
  });
  const nowhere = { backends: [], mirrors: [], redirect: undefined };
  return {
    routes:
      unsupported === undefined
        ? routes
        : routes.map((each) => ({ ...each, http: { ...each.http, ...nowhere } })),
    backends: [],
    resolved: resolvedCondition(failures),
    unsupported,
  };
}

/**
 * Resolves the backends of a TLSRoute, TCPRoute or UDPRoute, which route connections instead of requests.
 * Only the first rule is used, because such rules have no match conditions to distinguish them.
 */
export function compileStream(
  kind: RouteKind,
  route: DeepReadonly<StreamRoute>,
  sources: BackendSources,
): CompiledRoute {
  const failures: Condition[] = [];
  const upstream: FindUpstream = (reference) => findUpstream(kind, route, reference, sources, failures);
  const backends = backendsOf(route.spec.rules[0] ?? {}, upstream);
  return { routes: [], backends, resolved: resolvedCondition(failures), unsupported: undefined };
}

/**
 * A placeholder for `upstream`. Gateway API routes do not use that field, because they choose among several
 * backends by weight.
 */
const NOWHERE: Upstream = { id: '', targets: [] };

function optionsOf({ timeouts }: DeepReadonly<HttpRule>, isGrpc: boolean): RouteOptions {
  const silence = milliseconds(timeouts?.backendRequest) ?? milliseconds(timeouts?.request);
  return {
    protocol: isGrpc ? 'grpc' : 'http',
    redirectsToTls: false,
    readTimeoutMs: silence ?? SILENCE_MS,
    bodyBytesMax: Number.POSITIVE_INFINITY,
  };
}

type FindUpstream = (reference: DeepReadonly<BackendReference>) => Upstream | undefined;

function backendsOf({ backendRefs = [] }: DeepReadonly<HttpRule>, upstream: FindUpstream): WeightedBackend[] {
  return backendRefs.map((reference) => ({
    upstream: upstream(reference),
    weight: reference.weight ?? 1,
    ...headerChanges(reference.filters ?? []),
  }));
}

function rulesOf(rule: DeepReadonly<HttpRule>, upstream: FindUpstream) {
  const { filters = [], timeouts } = rule;
  const redirect = filters.find(({ requestRedirect }) => requestRedirect !== undefined)?.requestRedirect;
  const rewrite = filters.find(({ urlRewrite }) => urlRewrite !== undefined)?.urlRewrite;
  const cors = filters.find((filter) => filter.cors !== undefined)?.cors;
  return {
    backends: backendsOf(rule, upstream),
    ...headerChanges(filters),
    redirect: redirect && { ...redirect, path: pathChange(redirect.path), code: redirect.statusCode ?? 302 },
    rewrite: rewrite && { hostname: rewrite.hostname, path: pathChange(rewrite.path) },
    mirrors: filters.flatMap(({ requestMirror: mirror }) => {
      const copy = mirror === undefined ? undefined : upstream(mirror.backendRef);
      if (mirror === undefined || copy === undefined) return [];
      const { numerator = mirror.percent ?? 100, denominator = 100 } = mirror.fraction ?? {};
      return [{ upstream: copy, share: numerator / denominator }];
    }),
    cors: cors && {
      origins: cors.allowOrigins ?? [],
      allowsCredentials: cors.allowCredentials ?? false,
      methods: cors.allowMethods ?? [],
      headers: cors.allowHeaders ?? [],
      exposed: cors.exposeHeaders ?? [],
      maxAgeSeconds: cors.maxAge ?? 5,
    },
    requestTimeoutMs: milliseconds(timeouts?.request),
  } satisfies Partial<HttpRules>;
}

function matchRules({ headers = [], queryParams = [], method }: DeepReadonly<HttpMatch>) {
  return {
    method,
    headers: valueMatches(headers, (name) => name.toLowerCase()),
    query: valueMatches(queryParams, (name) => name),
  };
}

/** Compiles header or query parameter matches. If two matches have the same name, the first one is used. */
function valueMatches(
  matches: DeepReadonly<readonly TextMatch[]>,
  nameOf: (name: string) => string,
): ValueMatch[] {
  const found = new Map<string, ValueMatch>();
  for (const { type, name, value } of matches) {
    const key = nameOf(name);
    if (found.has(key)) continue;
    found.set(key, { name: key, value: type === 'RegularExpression' ? (pattern(value) ?? NEVER) : value });
  }
  return [...found.values()];
}

const NEVER = /(?!)/;

/** Compiles a regular expression that must match the whole value. */
function pattern(text: string): RegExp | undefined {
  return pathPattern(`^(?:${text})$`, '');
}

function pathMatch({ path }: DeepReadonly<HttpMatch>): PathMatch | undefined {
  const value = path?.value ?? '/';
  switch (path?.type ?? 'PathPrefix') {
    case 'Exact':
      return { type: 'exact', path: value };
    case 'PathPrefix':
      return { type: 'prefix', path: value };
    case 'RegularExpression': {
      const found = pattern(value);
      return found && { type: 'regex', path: value, pattern: found };
    }
    default:
      return undefined;
  }
}

function pathChange(change: DeepReadonly<PathModifier> | undefined): PathChange | undefined {
  if (change === undefined) return undefined;
  return change.type === 'ReplaceFullPath'
    ? { type: 'full', path: change.replaceFullPath ?? '/' }
    : { type: 'prefix', path: change.replacePrefixMatch ?? '' };
}

function headerChanges(filters: DeepReadonly<readonly HttpFilter[]>) {
  const changes = (pick: (filter: DeepReadonly<HttpFilter>) => DeepReadonly<HeaderModifier> | undefined) =>
    filters.flatMap((filter): HeaderChange[] => {
      const { set = [], add = [], remove = [] } = pick(filter) ?? {};
      return [
        ...set.map(({ name, value }) => ({ action: 'set' as const, name: name.toLowerCase(), value })),
        ...add.map(({ name, value }) => ({ action: 'add' as const, name: name.toLowerCase(), value })),
        ...remove.map((name) => ({ action: 'remove' as const, name: name.toLowerCase(), value: '' })),
      ];
    });
  return {
    requestHeaders: changes(({ requestHeaderModifier }) => requestHeaderModifier),
    responseHeaders: changes(({ responseHeaderModifier }) => responseHeaderModifier),
  };
}

/**
 * Resolves a backend reference. If the reference is invalid, returns undefined and adds the reason to
 * `failures`.
 */
function findUpstream(
  from: RouteKind,
  route: DeepReadonly<RouteObject>,
  { group = '', kind = 'Service', name, namespace, port }: DeepReadonly<BackendReference>,
  sources: BackendSources,
  failures: Condition[],
): Upstream | undefined {
  const own = route.metadata.namespace ?? '';
  const place = { group, kind, name, namespace: namespace ?? own };
  const key = `${place.namespace}/${name}`;
  const fail = (reason: string, message: string) => void failures.push(unresolved(reason, message));
  if (group !== '' || kind !== 'Service') return fail('InvalidKind', `${kind} "${name}" is not a Service`);
  if (!isGranted(sources.grants, { kind: from, namespace: own }, place))
    return fail(
      'RefNotPermitted',
      `No ReferenceGrant in "${place.namespace}" lets routes of "${own}" use Service "${name}"`,
    );
  const service = sources.service(key);
  if (service === undefined) return fail('BackendNotFound', `Service ${key} does not exist`);
  const found = service.spec.ports?.find((each) => each.port === port);
  if (found === undefined) return fail('BackendNotFound', `Service ${key} has no port ${port}`);
  const id = `${key}:${port}`;
  const { appProtocol } = found;
  const tls = sources.policies.of(key, found.name ?? '', route);
  // Return no targets if the BackendTLSPolicy is invalid, because it is then unknown which certificates to
  // trust.
  if (tls === 'broken') return { id, targets: [] };
  const shared = { id, tls, ...(appProtocol === 'kubernetes.io/h2c' ? { speaksHttp2: true } : {}) };
  return { ...shared, targets: targetsOf(sources, key, found.port) };
}

/** Parses a duration such as `1m30s`. Zero means no limit. */
export function milliseconds(text: string | undefined): number | undefined {
  return parseDuration(text ?? '') || undefined;
}
