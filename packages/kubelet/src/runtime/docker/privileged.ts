/**
 * Supports privileged containers on a node that lacks some capabilities, such as a node that is itself a
 * container.
 */
import { readdir, readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { expecting } from '@kubelab/component-base/errors';
import type { ContainerCreateOptions, HostConfig } from 'dockerode';
import { boundingSet, CAPABILITIES as ALL_CAPABILITIES } from '../../core/capabilities.ts';

/** Docker versions older than `LIMITING_VERSION` reject these capability names. */
const NEWER_CAPABILITIES = ['PERFMON', 'BPF', 'CHECKPOINT_RESTORE'];
const CAPABILITIES = ALL_CAPABILITIES.filter((name) => !NEWER_CAPABILITIES.includes(name));
/**
 * From this version on, Docker only grants a container the capabilities that the Docker daemon itself has.
 */
const LIMITING_VERSION = 23;
/** Folders in `/dev` that are private to each container. */
const OWN_DEVICES = new Set(['pts', 'shm', 'fd', 'mqueue', 'console', 'ptmx']);
const DEVICES_MAX = 1000;

export function unknownCapabilities(engineVersion: string): readonly string[] {
  return Number.parseInt(engineVersion, 10) < LIMITING_VERSION ? NEWER_CAPABILITIES : [];
}

/**
 * Returns the capability bounding set from `status`, the content of `/proc/self/status`, or undefined if the
 * set is complete.
 */
export function limitedCapabilities(status: string, lastNumber: number): readonly string[] | undefined {
  const known = CAPABILITIES.slice(0, lastNumber + 1);
  const own = (boundingSet(status) ?? []).filter((name) => known.includes(name));
  return own.length === known.length ? undefined : own;
}

/**
 * Returns container settings to use instead of `Privileged`, or undefined if `Privileged` works. `Privileged`
 * fails if Docker requests capabilities that the node lacks, because the kernel rejects that request.
 */
export async function privilegedReplacement(engineVersion: string): Promise<HostConfig | undefined> {
  if (Number.parseInt(engineVersion, 10) >= LIMITING_VERSION) return undefined;
  const [status, last] = await Promise.all(
    ['/proc/self/status', '/proc/sys/kernel/cap_last_cap'].map((path) => readFile(path, 'utf8')),
  );
  const own = limitedCapabilities(status ?? '', Number(last));
  if (own === undefined) return undefined;
  return {
    Privileged: false,
    CapAdd: [...own],
    CapDrop: CAPABILITIES.filter((name) => !own.includes(name)),
    MaskedPaths: [],
    ReadonlyPaths: [],
    DeviceCgroupRules: ['a *:* rwm'],
    Devices: (await devicesIn('/dev')).map((path) => ({
      PathOnHost: path,
      PathInContainer: path,
      CgroupPermissions: 'rwm',
    })),
  };
}

/**
 * Replaces `Privileged` in a container's options with the settings from `privilegedReplacement`, if there are
 * any.
 */
export function withPrivileges(
  options: ContainerCreateOptions,
  replacement: HostConfig | undefined,
): ContainerCreateOptions {
  if (replacement === undefined) return options;
  const { SecurityOpt = [], ...given } = options.HostConfig ?? {};
  const confinement = SecurityOpt.some((option: string) => option.startsWith('apparmor='))
    ? SecurityOpt
    : [...SecurityOpt, 'apparmor=unconfined'];
  return { ...options, HostConfig: { ...given, ...replacement, SecurityOpt: confinement } };
}

async function devicesIn(folder: string): Promise<string[]> {
  const found: string[] = [];
  for (const name of await readdir(folder)) {
    const path = join(folder, name);
    if (OWN_DEVICES.has(name) || found.length >= DEVICES_MAX) continue;
    const info = await stat(path).catch(expecting('ENOENT', 'EACCES', 'EPERM', 'ELOOP'));
    if (info?.isDirectory() === true) found.push(...(await devicesIn(path)));
    else if (info?.isBlockDevice() === true || info?.isCharacterDevice() === true) found.push(path);
  }
  return found;
}
