/** Describes the settings of an Ingress that do not take effect. The controller reports them as events. */
import { pathPattern, usesRegex } from './annotations.ts';
import type { AnyIngress } from './class.ts';
import type { Conflict } from './conflicts.ts';
import { unsupportedIn } from './unsupported.ts';

export interface Notice {
  readonly reason: string;
  readonly message: string;
  /** True if the requests of the Ingress reach its backends nevertheless. */
  readonly isHarmless?: boolean;
}

const CONSEQUENCES = {
  nothing: '',
  paths: '. It may be intended to restrict access, so the paths of this Ingress answer 503',
  hosts: '. It may be intended to restrict access, so all paths of its hosts answer 503',
} as const;

export function conflictNotice({ winner, rule }: Conflict): Notice {
  const message = `Ingress ${winner} already defines ${rule}, so this one gets none of those requests. Change or delete one of them`;
  return { reason: 'RuleConflict', message };
}

/** Returns a notice for each unsupported setting of an Ingress. */
export function noticesOf({ metadata, spec }: AnyIngress): Notice[] {
  const annotations = metadata.annotations ?? {};
  const paths = (spec.rules ?? []).flatMap(({ http }) => http?.paths ?? []);
  const backends = [spec.defaultBackend, ...paths.map(({ backend }) => backend)];
  return [
    ...unsupportedIn(annotations).map(({ name, problem, closes }) => ({
      reason: 'UnsupportedAnnotation',
      message: `${name} ${problem}${CONSEQUENCES[closes]}`,
      isHarmless: closes === 'nothing',
    })),
    ...paths
      .filter(({ path = '/' }) => usesRegex(annotations, path) && pathPattern(path, '') === undefined)
      .map(({ path }) => ({
        reason: 'UnsupportedPath',
        message: `${path} is not a valid JavaScript regular expression and is ignored. If it is protected, its host answers 503`,
      })),
    ...backends.flatMap((backend) =>
      backend?.resource === undefined
        ? []
        : [{ reason: 'UnsupportedBackend', message: unservableResource(backend.resource) }],
    ),
  ];
}

/** The error message for a path whose backend is not a Service. */
export function unservableResource({ kind, name }: { readonly kind: string; readonly name: string }): string {
  return `The backend is the ${kind} "${name}", but only Service backends are supported`;
}
