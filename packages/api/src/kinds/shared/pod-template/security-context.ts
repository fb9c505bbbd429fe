/** Validates the security context of a pod or a container: users, groups, profiles, capabilities. */
import {
  duplicate,
  forbidden,
  invalid,
  notSupported,
  ratcheted,
  required,
  tooLong,
  unlessEnabled,
} from '../../../field-errors.ts';
import type { AppArmorProfile, PodSpec, SeccompProfile, SecurityContext } from '../../../generated/types.ts';
import { type Errors, optionalOneOf, userId } from '../checks.ts';
import { containersOf } from './annotations.ts';
import { descendingPath } from './file-paths.ts';
import { validateWindowsOptions } from './windows.ts';

const SYSCTL_SEGMENT = '[a-z0-9]([-_a-z0-9]*[a-z0-9])?';
const SYSCTL_FORMAT = `^(${SYSCTL_SEGMENT}[\\./])*${SYSCTL_SEGMENT}$`;
const SYSCTL = new RegExp(SYSCTL_FORMAT);
const SYSCTL_CHARACTERS_MAX = 253;

const POLICIES = [
  ['fsGroupChangePolicy', ['Always', 'OnRootMismatch']],
  ['supplementalGroupsPolicy', ['Merge', 'Strict']],
  ['seLinuxChangePolicy', ['MountOption', 'Recursive']],
] as const;

export function* validatePodSecurityContext(spec: PodSpec, path: string): Errors {
  const context = spec.securityContext;
  if (context === undefined) return;
  yield* userId(`${path}.fsGroup`, context.fsGroup);
  yield* userId(`${path}.runAsUser`, context.runAsUser);
  yield* userId(`${path}.runAsGroup`, context.runAsGroup);
  for (const [index, group] of (context.supplementalGroups ?? []).entries()) {
    yield* userId(`${path}.supplementalGroups[${index}]`, group);
  }
  const names = new Set<string>();
  for (const [index, { name }] of (context.sysctls ?? []).entries()) {
    const at = `${path}.sysctls[${index}].name`;
    if (!name) yield required(at);
    else if (name.length > SYSCTL_CHARACTERS_MAX || !SYSCTL.test(name))
      yield* ratcheted([
        invalid(
          at,
          name,
          `must have at most ${SYSCTL_CHARACTERS_MAX} characters and match regex ${SYSCTL_FORMAT}`,
        ),
      ]);
    else if (names.has(name)) yield duplicate(at, name);
    names.add(name);
    const shared = sharedWithHost(name, spec);
    if (shared !== undefined) yield invalid(at, name, `may not be specified when '${shared}' is true`);
  }
  for (const [field, choices] of POLICIES) yield* optionalOneOf(`${path}.${field}`, context[field], choices);
  if (context.seLinuxChangePolicy === 'MountOption') {
    const error = notSupported(`${path}.seLinuxChangePolicy`, 'MountOption', ['Recursive']);
    yield* ratcheted(unlessEnabled('SELinuxMount', [error]));
  }
  yield* validateSeccomp(context.seccompProfile, `${path}.seccompProfile`);
  yield* validateWindowsOptions(context.windowsOptions, `${path}.windowsOptions`);
  yield* validateAppArmor(context.appArmorProfile, `${path}.appArmorProfile`);
}

/**
 * Returns `hostNetwork` or `hostIPC` if the pod shares this sysctl's kernel namespace with the host. Setting
 * the sysctl would then affect the host.
 */
function sharedWithHost(sysctl: string, spec: PodSpec): 'hostNetwork' | 'hostIPC' | undefined {
  const name = (sysctl ?? '').replaceAll('/', '.');
  if (spec.hostNetwork === true && name.startsWith('net.')) return 'hostNetwork';
  const isIpc = /^(kernel\.(sem|shm(all|max|mni|_rmid_forced)?|msg(max|mnb|mni)?)$|fs\.mqueue\.)/.test(name);
  return spec.hostIPC === true && isIpc ? 'hostIPC' : undefined;
}

/**
 * Validates a container's security context. `hasOwnUsers` is true if the pod runs in its own user namespace.
 */
export function* validateSecurityContext(
  context: SecurityContext | undefined,
  path: string,
  hasOwnUsers: boolean,
): Errors {
  if (context === undefined) return;
  yield* userId(`${path}.runAsUser`, context.runAsUser);
  yield* userId(`${path}.runAsGroup`, context.runAsGroup);
  const { procMount } = context;
  yield* optionalOneOf(`${path}.procMount`, procMount, ['Default', 'Unmasked']);
  if (procMount === 'Unmasked' && !hasOwnUsers)
    yield invalid(`${path}.procMount`, procMount, '`hostUsers` must be false to use `Unmasked`');
  yield* validateSeccomp(context.seccompProfile, `${path}.seccompProfile`);
  if (context.allowPrivilegeEscalation === false) {
    const wrong = (what: string) =>
      invalid(path, context, `cannot set \`allowPrivilegeEscalation\` to false and ${what}`);
    if (context.privileged === true) yield wrong('`privileged` to true');
    for (const capability of context.capabilities?.add ?? [])
      if (capability === 'CAP_SYS_ADMIN') yield* ratcheted([wrong('`capabilities.Add` CAP_SYS_ADMIN')]);
  }
  yield* validateWindowsOptions(context.windowsOptions, `${path}.windowsOptions`);
  yield* validateAppArmor(context.appArmorProfile, `${path}.appArmorProfile`);
}

const PROFILE_TYPES = ['Localhost', 'RuntimeDefault', 'Unconfined'];

function* validateSeccomp(profile: SeccompProfile | undefined, path: string): Errors {
  if (profile === undefined) return;
  const { type, localhostProfile: file } = profile;
  if (!type) yield required(`${path}.type`, 'type is required when seccompProfile is set');
  else if (!PROFILE_TYPES.includes(type)) yield notSupported(`${path}.type`, type, PROFILE_TYPES);
  if (type === 'OCI' && profile.oci === undefined)
    yield invalid(`${path}.oci`, '', 'must be specified when `type` is "OCI"');
  if (type !== 'OCI' && profile.oci !== undefined)
    yield invalid(`${path}.oci`, '', 'may only be specified when `type` is "OCI"');
  const at = `${path}.localhostProfile`;
  if (type !== 'Localhost') {
    if (file !== undefined) yield invalid(at, profile, 'can only be set when seccomp type is Localhost');
  } else if (file === undefined) yield required(at, 'must be set when seccomp type is Localhost');
  else yield* descendingPath(file, at);
}

const APPARMOR_BYTES_MAX = 4095;

function* validateAppArmor(profile: AppArmorProfile | undefined, path: string): Errors {
  if (profile === undefined) return;
  const { type, localhostProfile: name } = profile;
  const at = `${path}.localhostProfile`;
  if (!type) yield required(`${path}.type`, 'type is required when appArmorProfile is set');
  else if (!PROFILE_TYPES.includes(type)) yield notSupported(`${path}.type`, type, PROFILE_TYPES);
  else if (type !== 'Localhost') {
    if (name !== undefined) yield invalid(at, name, 'can only be set when AppArmor type is Localhost');
  } else if (!name) yield required(at, 'must be set when AppArmor type is Localhost');
  else {
    if (name !== name.trim()) yield invalid(at, name, 'must not be padded with whitespace');
    if (name.length > APPARMOR_BYTES_MAX) yield tooLong(at, APPARMOR_BYTES_MAX);
  }
}

/** Checks that a pod with `hostUsers: false` does not share other namespaces with the host. */
export function* validateHostUsers(spec: PodSpec, path: string): Errors {
  if (spec.hostUsers !== false) return;
  const why = 'when `hostUsers` is false';
  if (spec.hostNetwork === true) yield forbidden(`${path}.hostNetwork`, why);
  if (spec.hostPID === true) yield forbidden(`${path}.HostPID`, why);
  if (spec.hostIPC === true) yield forbidden(`${path}.HostIPC`, why);
  for (const [at, { volumeDevices = [] }] of containersOf(spec))
    if (volumeDevices.length > 0) yield forbidden(`${path}.${at}.volumeDevices`, why);
}
