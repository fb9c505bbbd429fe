import { existsSync, readdirSync, rmdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { hasCode } from '../files.ts';

const ROOT = '/sys/fs/cgroup';

/**
 * Reports whether the machine uses cgroup v2. v2 has a `cgroup.controllers` file at its root, whereas v1 has
 * a folder for each controller.
 */
export function isUnified(): boolean {
  return existsSync(join(ROOT, 'cgroup.controllers'));
}

/**
 * Returns the folders of a cgroup. With cgroup v2 there is one folder, and with v1 there is one per
 * hierarchy. A v1 host may also mount the unified (v2) hierarchy, which is included because runtimes put
 * processes there too.
 */
export function cgroupFolders(name: string): string[] {
  if (isUnified()) return [join(ROOT, name)];
  if (!existsSync(ROOT)) return [];
  return readdirSync(ROOT, { withFileTypes: true })
    .filter((entry) => entry.isDirectory())
    .map((entry) => join(ROOT, entry.name, name));
}

/** Returns the resource limit controllers that are not available in the cgroup. */
export function missingControllers(name: string): ('cpu' | 'memory')[] {
  const files = isUnified()
    ? { cpu: join(name, 'cpu.max'), memory: join(name, 'memory.max') }
    : { cpu: join('cpu', name, 'cpu.cfs_quota_us'), memory: join('memory', name, 'memory.limit_in_bytes') };
  return (['cpu', 'memory'] as const).filter((controller) => !existsSync(join(ROOT, files[controller])));
}

/** Freezes or thaws every process in the cgroup and below it. Returns false if there is no such cgroup. */
export function setFrozen(name: string, frozen: boolean): boolean {
  const [path, value] = isUnified()
    ? [join(ROOT, name, 'cgroup.freeze'), frozen ? '1' : '0']
    : [join(ROOT, 'freezer', name, 'freezer.state'), frozen ? 'FROZEN' : 'THAWED'];
  if (!existsSync(path)) return false;
  writeFileSync(path, value);
  return true;
}

/** Thaws the cgroup and each one below it, such as those of the pods that a save has frozen. */
export function thawAll(name: string): void {
  try {
    if (!setFrozen(name, false)) return;
    for (const entry of readdirSync(join(ROOT, isUnified() ? '' : 'freezer', name), { withFileTypes: true }))
      if (entry.isDirectory()) thawAll(join(name, entry.name));
  } catch (error) {
    if (!hasCode(error, 'ENOENT', 'ENODEV', 'EROFS', 'EACCES')) throw error;
  }
}

/** Removes the cgroup with everything below it, except groups that still contain processes. */
export function removeCgroup(name: string): void {
  for (const folder of cgroupFolders(name)) removeTree(folder);
}

function removeTree(folder: string): void {
  if (!existsSync(folder)) return;
  for (const entry of readdirSync(folder)) {
    const path = join(folder, entry);
    if (statSync(path).isDirectory()) removeTree(path);
  }
  try {
    rmdirSync(folder);
  } catch (error) {
    if (!hasCode(error, 'EBUSY', 'ENOENT', 'EROFS', 'EACCES')) throw error;
  }
}
