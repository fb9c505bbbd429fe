/** What ingress-nginx, with its default settings, does with a value that it finds invalid. */
import { hasOnlyKnownVariables, isCanary, pathPattern, PREFIX, value } from './annotations.ts';
import { type AnyIngress, isNginx } from './class.ts';

const NAME = /^[\w./:~ -]*$/;
const INTEGER = /^[+-]?\d+$/;
const PATH = /^[\w./:~$-]*$/;
const PATTERN = /^[\w./:~^$[\](){}*+?|&=\\-]*$/;
const PLAIN_URL = /^[\w./:~,?&=-]*$/;
const URL_WITH_VARIABLES = /^[\w./:~,?&=$ -]*$/;

/** It rejects the whole Ingress unless these annotations match. */
const REQUIRED = Object.entries({
  'auth-realm': NAME,
  'auth-type': /basic|digest/,
  'auth-url': URL_WITH_VARIABLES,
  'custom-headers': /^[\w.-]+\/[\w.-]+$/,
  'default-backend': /^[a-z]([a-z\d-]{0,61}[a-z\d])?$/,
  'permanent-redirect': PLAIN_URL,
  'permanent-redirect-code': INTEGER,
  'temporal-redirect': PLAIN_URL,
  'upstream-vhost': PATTERN,
});

/** It uses the default unless these annotations match. */
const OPTIONAL = Object.entries({
  'app-root': PATH,
  'auth-signin': URL_WITH_VARIABLES,
  'backend-protocol': /^\s*((http|grpc)s?|auto_http|fcgi)\s*$/i,
  'canary-by-cookie': NAME,
  'canary-by-header': NAME,
  'canary-by-header-pattern': PATTERN,
  'canary-by-header-value': NAME,
  'cors-allow-headers': /^[\w, -]*$/,
  'cors-allow-methods': /^[a-z][a-z, ]*$/i,
  'cors-allow-origin': /^( *\* *|(?:[a-zA-Z\d., -]|:\/\/|:\d|\*\.)*)$/,
  'cors-expose-headers': /^[\w*, -]*$/,
  'rewrite-target': PATH,
  'session-cookie-domain': NAME,
  'session-cookie-name': NAME,
  'session-cookie-path': PLAIN_URL,
  'temporal-redirect': /^http/,
});

/** Matches the paths that it takes for an attempt to inject configuration. */
const SUSPICIOUS =
  /(alias|root).*;|\/etc\/(passwd|shadow|group|nginx|ingress-controller)|\/var\/run\/secrets|_by_lua/s;

/** The variables that `upstream-vhost` may use, besides those of the request. */
export const PLACE_VARIABLE = /\$(namespace|ingress_name|service_name|service_port)(?![a-z_])/g;

function mismatches(ingress: AnyIngress, rules: readonly (readonly [string, RegExp])[]): string[] {
  const { annotations = {} } = ingress.metadata;
  if (!isNginx(ingress)) return [];
  return rules.flatMap(([name, pattern]) => {
    const text = annotations[PREFIX + name];
    return text === undefined || text === '' || pattern.test(text) ? [] : PREFIX + name;
  });
}

/** Returns the full names of the annotations whose values ingress-nginx ignores. */
export function ignoredIn(ingress: AnyIngress): string[] {
  return mismatches(ingress, OPTIONAL);
}

export function withoutIgnored(ingress: AnyIngress): AnyIngress {
  const ignored = ignoredIn(ingress);
  if (ignored.length === 0) return ingress;

  const kept = Object.entries(ingress.metadata.annotations ?? {}).filter(([name]) => !ignored.includes(name));
  return { ...ingress, metadata: { ...ingress.metadata, annotations: Object.fromEntries(kept) } };
}

/**
 * Says why an Ingress of the class `nginx` is not served: ingress-nginx rejects it, or kubelab cannot imitate
 * it.
 */
export function rejectionsOf(ingress: AnyIngress): string[] {
  if (!isNginx(ingress)) return [];
  const { annotations = {} } = ingress.metadata;
  const paths = (ingress.spec.rules ?? []).flatMap(({ http }) => http?.paths ?? []);
  const text = (name: string) => value(annotations, name) ?? '';

  const unsupported = Object.entries({
    'backend-protocol': !isCanary(annotations) && /^(auto_http|fcgi)$/i.test(text('backend-protocol')),
    'canary-by-header-pattern': isCanary(annotations) && !pathPattern(text('canary-by-header-pattern'), ''),
    'upstream-vhost': !hasOnlyKnownVariables(text('upstream-vhost').replace(PLACE_VARIABLE, '')),
  });
  return [
    ...mismatches(ingress, REQUIRED).map((name) => `ingress-nginx rejects the value of ${name}`),
    ...unsupported.flatMap(([name, isUnsupported]) =>
      isUnsupported ? `kubelab does not support the value of ${PREFIX}${name}` : [],
    ),
    ...paths.flatMap(({ path = '/', pathType }) => {
      if (SUSPICIOUS.test(path)) return `ingress-nginx rejects the path ${path}`;
      return pathType === 'ImplementationSpecific' || /^[\w./-]*$/.test(path)
        ? []
        : `ingress-nginx rejects the path ${path} unless its pathType is ImplementationSpecific`;
    }),
  ];
}

/** Reports whether ingress-nginx accepts the entries of the ConfigMap in `custom-headers`. */
export function areValidHeaders(headers: Readonly<Record<string, string>> = {}): boolean {
  return Object.entries(headers).every(([name, text]) => /^[\w-]+$/.test(name) && /^[ -~]+$/.test(text));
}
