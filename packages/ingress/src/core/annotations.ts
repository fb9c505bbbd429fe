import {
  type Annotations,
  type AnyIngress,
  flag,
  isNginx,
  pathPattern,
  value,
  wholeNumber,
} from '@kubelab/api/ingress';
import { splitList } from '@kubelab/component-base/ip';
import type { Affinity, BackendProtocol, Canary, Cors, RouteOptions } from './routes.ts';

const READ_TIMEOUT_S = 60;
const MEBI = 1024 * 1024;
const PROTOCOLS: Readonly<Record<string, BackendProtocol>> = {
  HTTP: 'http',
  HTTPS: 'https',
  GRPC: 'grpc',
  GRPCS: 'grpcs',
};
const WITH_TLS = { http: 'https', https: 'https', grpc: 'grpcs', grpcs: 'grpcs' } as const;

/** `path` is that of the rule, and `hasTls` says whether its host has a certificate. */
export function routeOptions(ingress: AnyIngress, path: string, hasTls: boolean): RouteOptions {
  const { annotations = {} } = ingress.metadata;
  const nginx = isNginx(ingress);
  const redirect = redirectOf(annotations, nginx);
  const wantsTls =
    flag(annotations, 'force-ssl-redirect') === true ||
    (hasTls && flag(annotations, 'ssl-redirect') !== false);
  const protocol = PROTOCOLS[value(annotations, 'backend-protocol')?.toUpperCase() ?? 'HTTP'] ?? 'http';
  return {
    isNginx: nginx,
    protocol: isPassthrough(annotations) ? WITH_TLS[protocol] : protocol,
    redirectsToTls: wantsTls && !(nginx && (redirect !== undefined || isAcmePath(path))),
    dropsSlash: nginx && flag(annotations, 'preserve-trailing-slash') !== true,
    rewriteTarget: value(annotations, 'rewrite-target'),
    redirect,
    affinity: affinityOf(annotations, nginx ? path : '/'),
    upstreamHost: value(annotations, 'upstream-vhost'),
    readTimeoutMs: (wholeNumber(value(annotations, 'proxy-read-timeout')) ?? READ_TIMEOUT_S) * 1000,
    bodyBytesMax: size(value(annotations, 'proxy-body-size')) ?? MEBI,
    cors: corsOf(annotations),
  };
}

export function isPassthrough(annotations: Annotations): boolean {
  return flag(annotations, 'ssl-passthrough') === true;
}

/**
 * ingress-nginx exempts this path from authentication and from the redirect to HTTPS, so that certificates
 * can be issued.
 */
export function isAcmePath(path: string): boolean {
  return path.startsWith('/.well-known/acme-challenge');
}

function redirectOf(annotations: Annotations, nginx: boolean): RouteOptions['redirect'] {
  const temporary = value(annotations, 'temporal-redirect');
  if (temporary !== undefined) return { location: temporary, code: 302 };

  const location = value(annotations, 'permanent-redirect');
  const code = wholeNumber(value(annotations, 'permanent-redirect-code')) ?? 301;
  return location === undefined
    ? undefined
    : { location, code: nginx && (code < 300 || code > 308) ? 301 : code };
}

function affinityOf(annotations: Annotations, path: string): Affinity | undefined {
  if (value(annotations, 'affinity') !== 'cookie') return undefined;
  const setting = (name: string) => value(annotations, `session-cookie-${name}`);
  const attributes = Object.entries({
    'Max-Age': wholeNumber(setting('max-age')),
    Domain: setting('domain'),
    Path: setting('path') ?? path,
    SameSite: setting('samesite'),
  });
  return {
    cookie: setting('name') ?? 'INGRESSCOOKIE',
    attributes: attributes.flatMap(([name, text]) => (text === undefined ? [] : `${name}=${text}`)),
    expiresInSeconds: wholeNumber(setting('expires')),
    isSecure: flag(annotations, 'session-cookie-secure') === true,
  };
}

/**
 * Parses the CORS annotations. Returns undefined if CORS is not enabled, in which case the backend handles
 * CORS itself.
 */
export function corsOf(annotations: Annotations): Cors | undefined {
  if (flag(annotations, 'enable-cors') !== true) return undefined;
  const list = (name: string, usual: string) => splitList(value(annotations, name) ?? usual);
  return {
    origins: list('cors-allow-origin', '*'),
    allowsCredentials: flag(annotations, 'cors-allow-credentials') !== false,
    methods: list('cors-allow-methods', 'GET, PUT, POST, DELETE, PATCH, OPTIONS'),
    headers: list(
      'cors-allow-headers',
      'DNT,Keep-Alive,User-Agent,X-Requested-With,If-Modified-Since,Cache-Control,Content-Type,Range,Authorization',
    ),
    exposed: list('cors-expose-headers', ''),
    maxAgeSeconds: wholeNumber(value(annotations, 'cors-max-age')) ?? 1_728_000,
  };
}

export function canaryRule(ingress: AnyIngress): Omit<Canary, 'upstream'> {
  const { annotations = {} } = ingress.metadata;
  const total = wholeNumber(value(annotations, 'canary-weight-total')) ?? 100;
  const pattern = value(annotations, 'canary-by-header-pattern');
  return {
    header: value(annotations, 'canary-by-header')?.toLowerCase(),
    headerValue: value(annotations, 'canary-by-header-value'),
    headerPattern: pattern === undefined ? undefined : pathPattern(pattern, ''),
    cookie: value(annotations, 'canary-by-cookie'),
    weight: wholeNumber(value(annotations, 'canary-weight')) ?? 0,
    weightTotal: isNginx(ingress) ? Math.max(100, total) : total,
    isSticky: value(annotations, 'affinity-canary-behavior') !== 'legacy',
  };
}

/** Parses `8m`, `512k`, `1g` or bytes. 0 means no limit. */
function size(text: string | undefined): number | undefined {
  const match = /^(\d+)([kmg]?)$/i.exec(text ?? '');
  if (match === null) return undefined;
  const bytes =
    Number(match[1]) * { '': 1, k: 1024, m: MEBI, g: 1024 * MEBI }[(match[2] ?? '').toLowerCase() as 'k'];
  return bytes === 0 ? Number.POSITIVE_INFINITY : bytes;
}
