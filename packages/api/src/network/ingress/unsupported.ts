/** Finds unsupported annotations. If one of them might restrict access, the Ingress fails closed. */
import { parseIp, parseNetwork, splitList } from '@kubelab/component-base/ip';
import {
  type Annotations,
  hasOnlyKnownVariables,
  isCanary,
  pathPattern,
  PREFIX,
  value,
  wholeNumber,
} from './annotations.ts';

export interface Unsupported {
  /** The full name of the annotation. */
  readonly name: string;
  readonly problem: string;
  /**
   * Which requests are blocked because this annotation is unsupported: none, those for the paths of its
   * Ingress, or all requests for the hosts of its Ingress.
   */
  readonly closes: 'nothing' | 'paths' | 'hosts';
}

const words = (text: string) => text.trim().split(/\s+/);
const isNumber = (text: string) => wholeNumber(text) !== undefined;
const isRanges = (text: string) =>
  splitList(text).every((range) => (parseNetwork(range.trim()) ?? parseIp(range.trim())) !== undefined);

const isFlag = (text: string) => /^([01tf]|true|false)$/i.test(text);
const isUrl = (text: string) => /^(https?|\$scheme):\/\/[!-~]+$/.test(text) && hasOnlyKnownVariables(text);
const matches = (pattern: RegExp) => (text: string) => pattern.test(text);

type Check = (text: string, all: Annotations) => boolean;
const each = (names: string, check: Check) => words(names).map((name) => [name, check] as const);

/** The annotations that a canary uses, each with a check of its value. */
const CANARY = new Map([
  ...each('canary', isFlag),
  ...each('canary-weight canary-weight-total', isNumber),
  ...each('canary-by-header canary-by-header-value canary-by-cookie', () => true),
  ...each('canary-by-header-pattern', (text) => pathPattern(text, '') !== undefined),
  ...each('affinity-canary-behavior', matches(/^(sticky|legacy)$/)),
]);
const SUPPORTED = new Map([
  ...each(
    `use-regex ssl-redirect force-ssl-redirect preserve-trailing-slash ssl-passthrough enable-cors
      cors-allow-credentials session-cookie-secure`,
    isFlag,
  ),
  ...each(
    'permanent-redirect-code proxy-read-timeout cors-max-age session-cookie-max-age session-cookie-expires',
    isNumber,
  ),
  ...each(
    `upstream-vhost auth-realm cors-allow-origin cors-allow-methods cors-allow-headers cors-expose-headers custom-headers
      default-backend session-cookie-name session-cookie-path session-cookie-domain`,
    () => true,
  ),
  ...each('permanent-redirect temporal-redirect auth-signin', hasOnlyKnownVariables),
  ...each('rewrite-target', (text) => !/\$[a-z{]/.test(text)),
  ...each('app-root', matches(/^\/./)),
  ...each('affinity', matches(/^cookie$/)),
  ...each('session-cookie-samesite', matches(/^(none|lax|strict)$/i)),
  ...each('backend-protocol', matches(/^(http|grpc)s?$/i)),
  ...each('proxy-body-size', matches(/^\d+[kmg]?$/i)),
]);
/** The supported access control annotations, each with a check of its value. */
const ACCESS = new Map([
  ...each('auth-type', matches(/^basic$/i)),
  ...each('auth-secret', (_, all) => value(all, 'auth-type') !== undefined),
  ...each('auth-secret-type', matches(/^auth-(file|map)$/)),
  ...each('auth-url', isUrl),
  ...each('auth-response-headers', matches(/^[\w, -]+$/)),
  ...each(
    'allowlist-source-range whitelist-source-range denylist-source-range limit-allowlist limit-whitelist',
    isRanges,
  ),
  ...each('limit-rps limit-rpm limit-connections limit-burst-multiplier', isNumber),
]);

/**
 * The annotation prefixes of ingress controllers. Annotations of other tools, such as cert-manager's, are
 * ignored.
 */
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
      const isUnderstood = (ACCESS.get(short) ?? SUPPORTED.get(short) ?? CANARY.get(short))?.(
        text,
        annotations,
      );
      if (isUnderstood === false) {
        const problem = `has the unsupported value ${JSON.stringify(text.slice(0, 100))}`;
        return report(problem, ACCESS.has(short) ? 'paths' : 'nothing');
      }
      if (CANARY.has(short)) return [];
      if (isUnderstood === true)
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
  return directives.some((one) => one.trim() !== '' && !HARMLESS_DIRECTIVE.test(one.trim()));
}
