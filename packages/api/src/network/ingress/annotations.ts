/** Reads the values of annotations. */
import { attempt } from '@kubelab/component-base/errors';

/** Annotations of ingress-nginx, which most existing manifests use. */
export const PREFIX = 'nginx.ingress.kubernetes.io/';

export type Annotations = Readonly<Record<string, string | undefined>>;

export function value(annotations: Annotations, name: string): string | undefined {
  const text = annotations[`${PREFIX}${name}`]?.trim();
  return text === '' ? undefined : text;
}

/** Parses a boolean annotation. Returns undefined if the value is not a valid boolean. */
export function flag(annotations: Annotations, name: string): boolean | undefined {
  const text = value(annotations, name) ?? '';
  return /^(1|t|true)$/i.test(text) ? true : /^(0|f|false)$/i.test(text) ? false : undefined;
}

export function isCanary(annotations: Annotations): boolean {
  return flag(annotations, 'canary') === true;
}

/**
 * Reports whether the annotations enable regular expressions, through `use-regex` or a `rewrite-target` that
 * differs from `path`. As in ingress-nginx, this affects all paths of the host.
 */
export function usesRegex(annotations: Annotations, path: string): boolean {
  return flag(annotations, 'use-regex') === true || (value(annotations, 'rewrite-target') ?? path) !== path;
}

/**
 * Compiles a path's regular expression. Returns undefined if it is invalid, in which case the rule matches
 * nothing.
 */
export function pathPattern(text: string, flags: string): RegExp | undefined {
  return attempt(() => new RegExp(text, flags));
}

export function wholeNumber(text: string | undefined): number | undefined {
  return text !== undefined && /^\d{1,9}$/.test(text) ? Number(text) : undefined;
}

const VARIABLE = /\$([a-z_]+)/g;
/** The variables of nginx that a URL in an annotation may contain. */
const VARIABLES = [
  'args',
  'best_http_host',
  'escaped_request_uri',
  'host',
  'http_host',
  'is_args',
  'pass_access_scheme',
  'request_method',
  'request_uri',
  'scheme',
  'uri',
] as const;
export type Variables = Readonly<Record<(typeof VARIABLES)[number], string>>;

export function hasOnlyKnownVariables(text: string): boolean {
  return [...text.matchAll(VARIABLE)].every(([, name]) => VARIABLES.some((known) => known === name));
}

export function expand(text: string, variables: Partial<Variables>): string {
  return text.replace(VARIABLE, (all, name: keyof Variables) => variables[name] ?? all);
}

/** Returns the server that `auth-url` names for this scheme, or undefined if its host is a variable. */
export function authServerOf(
  annotations: Annotations,
  scheme = 'http',
): { host: string; port: number } | undefined {
  const text = value(annotations, 'auth-url') ?? '';
  const url = attempt(() => new URL(expand(text, { scheme, request_uri: '/', uri: '/', is_args: '?' })));
  if (url === undefined || url.host.includes('$')) return undefined;
  return { host: url.hostname, port: Number(url.port || (url.protocol === 'https:' ? 443 : 80)) };
}
