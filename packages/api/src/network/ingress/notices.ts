/** Describes the settings of an Ingress that do not take effect. The controller reports them as events. */
import { isCanary, pathPattern, PREFIX, usesRegex, value } from './annotations.ts';
import { type AnyIngress, isNginx } from './class.ts';
import type { Conflict } from './conflicts.ts';
import { isSupportedHash, type Referenced, referencesOf, usersOf } from './references.ts';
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

export function conflictNotice({ winner, rule, isHarmless }: Conflict): Notice {
  const message = `Ingress ${winner} already defines ${rule}, so this one gets none of those requests. Change or delete one of them`;
  return { reason: 'RuleConflict', message, isHarmless };
}

/** Returns a notice for each unsupported setting of an Ingress. */
export function noticesOf(ingress: AnyIngress): Notice[] {
  const { metadata, spec } = ingress;
  const annotations = metadata.annotations ?? {};
  const paths = (spec.rules ?? []).flatMap(({ http }) => http?.paths ?? []);
  const backends = [spec.defaultBackend, ...paths.map(({ backend }) => backend)];
  return [
    ...unsupportedIn(annotations).map(({ name, problem, closes }) => ({
      reason: 'UnsupportedAnnotation',
      message: `${name} ${problem}${CONSEQUENCES[closes]}`,
      isHarmless: closes === 'nothing' && (name !== `${PREFIX}backend-protocol` || isCanary(annotations)),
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
    ...(isNginx(ingress) ? notPortable(ingress) : []).map((message) => ({
      reason: 'NotPortable',
      message,
      isHarmless: true,
    })),
  ];
}

/** The values that ingress-nginx accepts, where the built-in controller accepts more. */
const NGINX_VALUES = Object.entries({
  'rewrite-target': /^[\w./:~$-]*$/,
  'permanent-redirect': /^http[\w./:~,?&=-]*$/,
  'temporal-redirect': /^http[\w./:~,?&=-]*$/,
  'auth-realm': /^[\w./:~ -]*$/,
  'cors-allow-origin': /^(\*|([a-z]+:\/\/(\*\.)?[a-zA-Z\d.-]+(:\d+)?|null|[, ])+)$/,
  'cors-allow-headers': /^[\w, -]*$/,
  'cors-allow-methods': /^[a-z, ]*$/i,
});

/** Describes what works in a lab, but not with the default settings of ingress-nginx. */
function notPortable({ metadata: { annotations = {} }, spec: { rules = [] } }: AnyIngress): string[] {
  return [
    ...NGINX_VALUES.flatMap(([name, pattern]) => {
      const text = value(annotations, name);
      return text === undefined || pattern.test(text)
        ? []
        : `${PREFIX}${name} has a value that ingress-nginx does not accept`;
    }),
    ...rules
      .flatMap(({ http }) => http?.paths ?? [])
      .filter(({ path = '/', pathType }) => pathType !== 'ImplementationSpecific' && !/^[\w./-]*$/.test(path))
      .map(
        ({ path }) => `ingress-nginx rejects the path ${path} unless its pathType is ImplementationSpecific`,
      ),
  ];
}

/** Returns a notice for each fault in the Secret and the ConfigMap that the annotations refer to. */
export function referenceNotices(ingress: AnyIngress, objects: Referenced): Notice[] {
  if (isCanary(ingress.metadata.annotations ?? {})) return [];
  const { secret, configMap } = referencesOf(ingress);
  const users = usersOf(ingress, objects);
  const notices: Notice[] = [...(users ?? [])]
    .filter(([, hash]) => !isSupportedHash(hash))
    .map(([user]) => ({
      reason: 'UnsupportedPassword',
      message: `User "${user}" in Secret ${secret} cannot log in, because the password hash has an unsupported format. Use "htpasswd -B"`,
    }));

  if (secret !== undefined && users === undefined) {
    const where = isNginx(ingress) ? ", in the Ingress's namespace" : '';
    const message = `Basic authentication rejects all requests. It needs the Secret ${secret} with the key "auth"${where}`;
    notices.push({ reason: 'MissingSecret', message });
  }
  if (configMap !== undefined && objects.configMap?.(configMap) === undefined) {
    const message = `The ConfigMap ${configMap} with the custom headers does not exist`;
    notices.push({ reason: 'MissingConfigMap', message, isHarmless: !isNginx(ingress) });
  }
  return notices;
}

/** The error message for a path whose backend is not a Service. */
export function unservableResource({ kind, name }: { readonly kind: string; readonly name: string }): string {
  return `The backend is the ${kind} "${name}", but only Service backends are supported`;
}
