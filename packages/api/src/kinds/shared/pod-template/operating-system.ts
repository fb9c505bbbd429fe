/** Validates the fields that depend on the operating system in `spec.os`. */
import { forbidden, notSupported, required } from '../../../field-errors.ts';
import type { PodSpec } from '../../../generated/types.ts';
import type { Errors } from '../checks.ts';
import { containersOf } from './annotations.ts';

const SYSTEMS = ['linux', 'windows'];

/** Fields that are not supported on Windows. */
const LINUX_SPEC_FIELDS = ['hostUsers', 'hostPID', 'hostIPC', 'shareProcessNamespace'] as const;
const LINUX_POD_FIELDS = [
  'appArmorProfile',
  'seLinuxOptions',
  'seccompProfile',
  'fsGroup',
  'fsGroupChangePolicy',
  'sysctls',
  'runAsUser',
  'runAsGroup',
  'supplementalGroups',
  'supplementalGroupsPolicy',
  'seLinuxChangePolicy',
] as const;
const LINUX_CONTAINER_FIELDS = [
  'appArmorProfile',
  'seLinuxOptions',
  'seccompProfile',
  'capabilities',
  'readOnlyRootFilesystem',
  'privileged',
  'allowPrivilegeEscalation',
  'procMount',
  'runAsUser',
  'runAsGroup',
] as const;

export function* validateOperatingSystem(spec: PodSpec, path: string): Errors {
  if (spec.os === undefined) return;
  const { name } = spec.os;
  if (!name) yield required(`${path}.os.name`);
  else if (!SYSTEMS.includes(name)) yield notSupported(`${path}.os`, name, SYSTEMS);
  else if (name === 'linux') yield* validateLinux(spec, path);
  else yield* validateWindows(spec, path);
}

function* validateLinux(spec: PodSpec, path: string): Errors {
  const why = 'windows options cannot be set for a linux pod';
  if (spec.securityContext?.windowsOptions !== undefined)
    yield forbidden(`${path}.securityContext.windowsOptions`, why);
  for (const [at, { securityContext }] of containersOf(spec)) {
    if (securityContext?.windowsOptions !== undefined)
      yield forbidden(`${path}.${at}.securityContext.windowsOptions`, why);
  }
}

function* validateWindows(spec: PodSpec, path: string): Errors {
  const why = 'cannot be set for a windows pod';
  for (const field of LINUX_SPEC_FIELDS) if (isGiven(spec[field])) yield forbidden(`${path}.${field}`, why);
  for (const field of LINUX_POD_FIELDS) {
    if (isGiven(spec.securityContext?.[field])) yield forbidden(`${path}.securityContext.${field}`, why);
  }
  for (const [at, { securityContext }] of containersOf(spec)) {
    for (const field of LINUX_CONTAINER_FIELDS) {
      if (isGiven(securityContext?.[field])) yield forbidden(`${path}.${at}.securityContext.${field}`, why);
    }
  }
}

function isGiven(value: unknown): boolean {
  return value !== undefined && !(Array.isArray(value) && value.length === 0);
}
