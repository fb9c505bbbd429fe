/** Finds unsupported annotations. If one of them might restrict access, the Ingress fails closed. */
import { parseIp, parseNetwork, splitList } from '@kubelab/component-base/ip';
import { type Annotations, isCanary, PREFIX, value, wholeNumber } from './annotations.ts';

export interface Unsupported {
  /** The full name of the annotation. */
  readonly name: string;
  readonly problem: string;
  /**
   * Which requests are blocked because this annotation is unsupported: none, those for the paths of its Ingress, or all requests for the
   * hosts of its Ingress.
   */
  readonly closes: 'nothing' | 'paths' | 'hosts';
}

const words = (text: string) => text.trim().split(/\s+/);
const isNumber = (text: string) => wholeNumber(text) !== undefined;
const isRanges = (text: string) =>
  splitList(text).every((range) => (parseNetwork(range.trim()) ?? parseIp(range.trim())) !== undefined);

const CANARY = new Set(
  words(`canary canary-weight canary-weight-total canary-by-header canary-by-header-value canary-by-header-pattern
    canary-by-cookie`),
);
const SUPPORTED = new Set(
  words(`rewrite-target use-regex ssl-redirect force-ssl-redirect permanent-redirect permanent-redirect-code temporal-redirect
    affinity session-cookie-name backend-protocol upstream-vhost proxy-read-timeout proxy-body-size auth-realm enable-cors
    cors-allow-origin cors-allow-credentials cors-allow-methods cors-allow-headers cors-expose-headers cors-max-age
    custom-headers default-backend`),
);
/** The supported access control annotations, each with a check of its value. */
const ACCESS = new Map<string, (text: string, all: Annotations) => boolean>([
  ['auth-type', (text) => text.toLowerCase() === 'basic'],
  ['auth-secret', (_, all) => value(all, 'auth-type') !== undefined],
  ['auth-secret-type', (text) => text === 'auth-file' || text === 'auth-map'],
  ...words(
    'allowlist-source-range whitelist-source-range denylist-source-range limit-allowlist limit-whitelist',
  ).map((name) => [name, isRanges] as const),
  ...words('limit-rps limit-rpm limit-connections limit-burst-multiplier').map(
    (name) => [name, isNumber] as const,
  ),
]);

/** The annotation prefixes of ingress controllers. Annotations of other tools, such as cert-manager's, are ignored. */
const CONTROLLERS =
  /^(?:(?:[^/]+\.)?(?:ingress\.kubernetes\.io|nginx\.(?:org|com)|haproxy\.(?:org|com)|konghq\.com)|haproxy-ingress\.github\.io)\//;
/** Matches the names of settings that can restrict access or verify the backend's identity. */
const GUARDS = new RegExp(
  words(`auth jwt oidc (allow|white|deny|black|block)-?list source-range cidrs rate-limit modsecurity owasp waf ssl-verify$
    snippet middlewares plugins policies`).join('|'),
);
/** In ingress-nginx, these annotations apply to a whole host, regardless of which Ingress sets them. */
const OF_HOSTS = /^(auth-tls-|server-snippet)/;
/** Matches nginx directives that only affect headers, buffers, timing or logs. */
const HARMLESS_DIRECTIVE =
  /^(more_(set|clear)_headers|add_header|proxy_(set|hide)_header|expires|charset|access_log|\w*(gzip|buffer|timeout|sub_filter)\w*)(\s|$)/;

export function unsupportedIn(annotations: Annotations): Unsupported[] {
  return Object.entries(annotations).flatMap(([name, given = '']): Unsupported[] => {
    const text = given.trim();
    if (!CONTROLLERS.test(name) || text === '') return [];
    const short = name.slice(name.indexOf('/') + 1);
    const report = (problem: string, closes: Unsupported['closes']) => [{ name, problem, closes }];
    if (name.startsWith(PREFIX)) {
      const isUnderstood = ACCESS.get(short)?.(text, annotations);
      if (isUnderstood === false)
        return report(`has the unsupported value ${JSON.stringify(text.slice(0, 100))}`, 'paths');
      if (CANARY.has(short)) return [];
      if (isUnderstood === true || SUPPORTED.has(short))
        return isCanary(annotations)
          ? report('has no effect on a canary, which uses the settings of the main Ingress', 'nothing')
          : [];
    }
    if (!isGuard(short, text, annotations))
      return report("has no effect here: this lab's ingress is not nginx", 'nothing');
    return report('is not supported here', OF_HOSTS.test(short) ? 'hosts' : 'paths');
  });
}

function isGuard(name: string, text: string, annotations: Annotations): boolean {
  if (!GUARDS.test(name) || /^(false|off|none)$/i.test(text) || name === 'enable-global-auth') return false;
  if (name.startsWith('auth-tls-')) return value(annotations, 'auth-tls-verify-client') !== 'off';
  if (!name.includes('snippet')) return true;
  const directives = text.replace(/"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|(?<!\S)#.*/g, '').split(/[;{}]/);
  return directives.some((each) => each.trim() !== '' && !HARMLESS_DIRECTIVE.test(each.trim()));
}
