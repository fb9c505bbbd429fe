import { type Annotations, flag, pathPattern, value, wholeNumber } from '@kubelab/api/ingress';
import { splitList } from '@kubelab/component-base/ip';
import type { BackendProtocol, Canary, Cors, RouteOptions } from './routes.ts';

const READ_TIMEOUT_S = 60;
const MEBI = 1024 * 1024;
const PROTOCOLS: Readonly<Record<string, BackendProtocol>> = {
  HTTP: 'http',
  HTTPS: 'https',
  GRPC: 'grpc',
  GRPCS: 'grpcs',
};

export function routeOptions(annotations: Annotations, hasTls: boolean): RouteOptions {
  const permanent = value(annotations, 'permanent-redirect');
  const temporary = value(annotations, 'temporal-redirect');
  const location = temporary ?? permanent;
  const permanentCode = wholeNumber(value(annotations, 'permanent-redirect-code')) ?? 301;
  return {
    protocol: PROTOCOLS[value(annotations, 'backend-protocol')?.toUpperCase() ?? 'HTTP'] ?? 'http',
    redirectsToTls:
      flag(annotations, 'force-ssl-redirect') === true ||
      (hasTls && flag(annotations, 'ssl-redirect') !== false),
    rewriteTarget: value(annotations, 'rewrite-target'),
    redirect:
      location === undefined ? undefined : { location, code: temporary === undefined ? permanentCode : 302 },
    affinityCookie:
      value(annotations, 'affinity') === 'cookie'
        ? (value(annotations, 'session-cookie-name') ?? 'INGRESSCOOKIE')
        : undefined,
    upstreamHost: value(annotations, 'upstream-vhost'),
    readTimeoutMs: (wholeNumber(value(annotations, 'proxy-read-timeout')) ?? READ_TIMEOUT_S) * 1000,
    bodyBytesMax: size(value(annotations, 'proxy-body-size')) ?? MEBI,
  };
}

/** Parses the CORS annotations. Returns undefined if CORS is not enabled, in which case the backend handles CORS itself. */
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

/** The name of the ConfigMap with headers to add to every response. */
export function customHeadersFrom(annotations: Annotations): string | undefined {
  return value(annotations, 'custom-headers');
}

export function canaryRule(annotations: Annotations): Omit<Canary, 'upstream'> {
  const pattern = value(annotations, 'canary-by-header-pattern');
  return {
    header: value(annotations, 'canary-by-header')?.toLowerCase(),
    headerValue: value(annotations, 'canary-by-header-value'),
    headerPattern: pattern === undefined ? undefined : pathPattern(pattern, ''),
    cookie: value(annotations, 'canary-by-cookie'),
    weight: wholeNumber(value(annotations, 'canary-weight')) ?? 0,
    weightTotal: wholeNumber(value(annotations, 'canary-weight-total')) ?? 100,
  };
}

/** Parses `8m`, `512k`, `1g` or bytes. 0 means no limit. */
function size(text: string | undefined): number | undefined {
  const match = /^(\d{1,9})([kmg]?)$/i.exec(text ?? '');
  if (match === null) return undefined;
  const bytes =
    Number(match[1]) * { '': 1, k: 1024, m: MEBI, g: 1024 * MEBI }[(match[2] ?? '').toLowerCase() as 'k'];
  return bytes === 0 ? Number.POSITIVE_INFINITY : bytes;
}
