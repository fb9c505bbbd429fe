/** Describes the settings of an Ingress that do not take effect. The controller reports them as events. */
import { isCanary, pathPattern, PREFIX, usesRegex } from './annotations.ts';
import { type AnyIngress, isNginx } from './class.ts';
import type { Conflict } from './conflicts.ts';
import { areValidHeaders, ignoredIn, rejectionsOf, withoutIgnored } from './nginx-values.ts';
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
  const { metadata, spec } = withoutIgnored(ingress);
  const annotations = metadata.annotations ?? {};
  const paths = (spec.rules ?? []).flatMap(({ http }) => http?.paths ?? []);
  const backends = [spec.defaultBackend, ...paths.map(({ backend }) => backend)];
  const rejections = rejectionsOf(ingress);
  if (rejections.length > 0) {
    const consequence = isCanary(annotations)
      ? 'this canary gets no requests'
      : 'the paths of this Ingress answer 503';
    return rejections.map((why) => ({ reason: 'Rejected', message: `${why}, so ${consequence}` }));
  }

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
    ...ignoredIn(ingress).map((name) => ({
      reason: 'UnsupportedAnnotation',
      message: `${name} has no effect, because ingress-nginx does not accept its value`,
      isHarmless: true,
    })),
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
  } else if (
    configMap !== undefined &&
    isNginx(ingress) &&
    !areValidHeaders(objects.configMap?.(configMap)?.data)
  ) {
    const message = `ingress-nginx rejects a header in the ConfigMap ${configMap}, so the paths of this Ingress answer 503`;
    notices.push({ reason: 'Rejected', message });
  }
  return notices;
}

/** The error message for a path whose backend is not a Service. */
export function unservableResource({ kind, name }: { readonly kind: string; readonly name: string }): string {
  return `The backend is the ${kind} "${name}", but only Service backends are supported`;
}
