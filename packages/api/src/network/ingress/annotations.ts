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
 * Reports whether the annotations enable regular expressions, through `use-regex` or a `rewrite-target` that differs from `path`. As in
 * ingress-nginx, this affects all paths of the host.
 */
export function usesRegex(annotations: Annotations, path: string): boolean {
  return flag(annotations, 'use-regex') === true || (value(annotations, 'rewrite-target') ?? path) !== path;
}

/** Compiles a path's regular expression. Returns undefined if it is invalid, in which case the rule matches nothing. */
export function pathPattern(text: string, flags: string): RegExp | undefined {
  return attempt(() => new RegExp(text, flags));
}

export function wholeNumber(text: string | undefined): number | undefined {
  return text !== undefined && /^\d{1,9}$/.test(text) ? Number(text) : undefined;
}
