/**
 * Validates the pod annotations that have a meaning to Kubernetes itself. Some of them have been superseded
 * by API fields.
 */
import { forbidden, invalid } from '../../../field-errors.ts';
import type {
  AppArmorProfile,
  Container,
  EphemeralContainer,
  ObjectMeta,
  Pod,
  PodSpec,
  SeccompProfile,
} from '../../../generated/types.ts';
import { semanticEqual } from '../../../helpers/semantic-equal.ts';
import type { Errors } from '../checks.ts';
import { validateListAnnotation } from '../json-annotations.ts';
import { validateTolerations } from './affinity.ts';
import { descendingPath } from './file-paths.ts';

const DELETION_COST = 'controller.kubernetes.io/pod-deletion-cost';
const TOLERATIONS = 'scheduler.alpha.kubernetes.io/tolerations';
const MIRROR = 'kubernetes.io/config.mirror';
export const SECCOMP = 'seccomp.security.alpha.kubernetes.io/pod';
export const SECCOMP_CONTAINER = 'container.seccomp.security.alpha.kubernetes.io/';
export const APPARMOR = 'container.apparmor.security.beta.kubernetes.io/';
const INT32_MAX = 2 ** 31 - 1;

type Annotations = Readonly<Record<string, string>>;
export type AnyContainer = Container | EphemeralContainer;

export function* validatePodAnnotations(annotations: Annotations, spec: PodSpec, path: string): Errors {
  const mirror = annotations[MIRROR];
  if (mirror !== undefined && !spec.nodeName)
    yield invalid(`${path}[${MIRROR}]`, mirror, 'must set spec.nodeName if mirror pod annotation is set');
  yield* validateListAnnotation(annotations, TOLERATIONS, 'Toleration', validateTolerations, path);
  const cost = annotations[DELETION_COST];
  if (cost !== undefined && !isDeletionCost(cost))
    yield invalid(`${path}[${DELETION_COST}]`, cost, 'must be a 32bit integer');
  for (const [key, value] of Object.entries(annotations)) {
    if (key === SECCOMP || key.startsWith(SECCOMP_CONTAINER)) yield* validateSeccomp(value, `${path}.${key}`);
    if (!key.startsWith(APPARMOR)) continue;
    const name = key.slice(APPARMOR.length);
    if (!containersOf(spec).some(([, container]) => container.name === name))
      yield invalid(`${path}[${key}]`, name, 'container not found');
    if (!/^($|runtime\/default$|unconfined$|localhost\/)/.test(value))
      yield invalid(`${path}[${key}]`, value, `invalid AppArmor profile name: ${JSON.stringify(value)}`);
  }
}

/**
 * Returns whether the text is a valid pod deletion cost: a 32-bit integer that does not begin with a plus
 * sign or a needless zero.
 */
function isDeletionCost(text: string): boolean {
  return /^(0|-\d+|[1-9]\d*)$/.test(text) && Number(text) <= INT32_MAX && Number(text) >= -INT32_MAX - 1;
}

function* validateSeccomp(profile: string, path: string): Errors {
  if (/^(runtime\/default|docker\/default|unconfined)$/.test(profile)) return;
  if (profile.startsWith('localhost/')) yield* descendingPath(profile.slice('localhost/'.length), path);
  else yield invalid(path, profile, 'must be a valid seccomp profile');
}

/**
 * Converts an AppArmor annotation to the field that replaces it. Returns undefined if it does not name a
 * valid profile.
 */
export function appArmorProfileOf(annotation: string | undefined): AppArmorProfile | undefined {
  if (annotation === 'unconfined') return { type: 'Unconfined' };
  if (annotation === 'runtime/default') return { type: 'RuntimeDefault' };
  const [, localhostProfile] = /^localhost\/(\S(.*\S)?)$/.exec(annotation ?? '') ?? [];
  return localhostProfile === undefined ? undefined : { type: 'Localhost', localhostProfile };
}

/**
 * The profiles that the server copied from annotations. Only a field that the client set silences the
 * deprecation warning.
 */
export const profilesFromAnnotations = new WeakSet<AppArmorProfile>();

/**
 * Gives each container of a new pod the AppArmor profile that its annotation names, unless the container sets
 * or inherits that field.
 */
export function copyAppArmorAnnotations({ metadata: { annotations }, spec }: Pod): void {
  if (annotations === undefined || spec.os?.name === 'windows') return;
  for (const [, container] of containersOf(spec)) {
    const profile = appArmorProfileOf(annotations[APPARMOR + container.name]);
    if (profile === undefined || container.securityContext?.appArmorProfile !== undefined) continue;
    if (semanticEqual(profile, spec.securityContext?.appArmorProfile)) continue;
    container.securityContext = { ...container.securityContext, appArmorProfile: profile };
    profilesFromAnnotations.add(profile);
  }
}

/** Rejects changes to the mirror pod annotation and the AppArmor annotations. */
export function* validatePodAnnotationsUpdate(pod: Pod, old: Pod): Errors {
  const [now, before] = [pod.metadata.annotations ?? {}, old.metadata.annotations ?? {}];
  if (now === before) return;
  const path = 'metadata.annotations';
  for (const [key, value] of Object.entries(before)) {
    if (now[key] === value) continue;
    if (key.startsWith(APPARMOR))
      yield forbidden(`${path}[${key}]`, 'may not remove or update AppArmor annotations');
    if (key === MIRROR) yield forbidden(`${path}[${key}]`, 'may not remove or update mirror pod annotation');
  }
  for (const key of Object.keys(now)) {
    if (Object.hasOwn(before, key)) continue;
    if (key.startsWith(APPARMOR)) yield forbidden(`${path}[${key}]`, 'may not add AppArmor annotations');
    if (key === MIRROR) yield forbidden(`${path}[${key}]`, 'may not add mirror pod annotation');
  }
}

/**
 * Checks that a seccomp or AppArmor profile that is set by both a field and an annotation has the same value
 * in both.
 */
export function* validateProfilesMatch(
  { annotations = {} }: Pick<ObjectMeta, 'annotations'>,
  spec: PodSpec,
  path: string,
): Errors {
  const keys = Object.keys(annotations);
  if (!keys.some((key) => key === SECCOMP || key.startsWith(SECCOMP_CONTAINER) || key.startsWith(APPARMOR)))
    return;
  const pod = spec.securityContext;
  yield* sameProfile('seccomp', annotations[SECCOMP], pod?.seccompProfile, `${path}.securityContext`);
  for (const [at, { name, securityContext: own }] of containersOf(spec)) {
    const place = `${path}.${at}.securityContext`;
    yield* sameProfile('seccomp', annotations[SECCOMP_CONTAINER + name], own?.seccompProfile, place);
    if (spec.os?.name === 'windows') continue;
    const appArmor = own?.appArmorProfile ?? pod?.appArmorProfile;
    yield* sameProfile('apparmor', annotations[APPARMOR + name], appArmor, place);
  }
}

function* sameProfile(
  kind: 'seccomp' | 'apparmor',
  annotation: string | undefined,
  profile: SeccompProfile | AppArmorProfile | undefined,
  path: string,
): Errors {
  if (annotation === undefined || profile === undefined) return;
  const at = `${path}.${kind === 'seccomp' ? 'seccompProfile' : 'appArmorProfile'}`;
  const isSame = {
    Unconfined: annotation === 'unconfined',
    RuntimeDefault:
      annotation === 'runtime/default' || (kind === 'seccomp' && annotation === 'docker/default'),
    Localhost: annotation.startsWith('localhost/'),
  }[profile.type ?? ''];
  if (isSame === false) yield forbidden(`${at}.type`, `${kind} type in annotation and field must match`);
  else if (profile.type === 'Localhost' && annotation !== `localhost/${profile.localhostProfile ?? ''}`)
    yield forbidden(`${at}.localhostProfile`, `${kind} profile in annotation and field must match`);
}

/** Returns all init, regular and ephemeral containers, each with its field path. */
export function containersOf(spec: PodSpec): readonly (readonly [path: string, container: AnyContainer])[] {
  return (['initContainers', 'containers', 'ephemeralContainers'] as const).flatMap((kind) =>
    (spec[kind] ?? []).map((container, index) => [`${kind}[${index}]`, container] as const),
  );
}

/**
 * Returns whether any container passes `test`. This is cheaper than `containersOf`, so it suits rules that
 * apply to few pods.
 */
export function someContainer(spec: PodSpec, test: (container: AnyContainer) => boolean): boolean {
  return (
    (spec.containers ?? []).some(test) ||
    spec.initContainers?.some(test) === true ||
    spec.ephemeralContainers?.some(test) === true
  );
}
