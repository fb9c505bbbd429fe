import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { quantityValue } from '@kubelab/api/quantity';

const CGROUPS = '/sys/fs/cgroup';
const CPU_PERIOD_US = 100_000;

/**
 * Returns the cgroup files and values that limit a node's resources. `capacity` is the declared size:
 * `cpu=4,memory=4Gi,pods=110`. Pure.
 */
export function limitFiles(capacity: string, isUnified: boolean): [file: string, value: string][] {
  const declared = new Map(capacity.split(',').map((part) => part.split('=') as [string, string]));
  const cpu = quantityValue(declared.get('cpu') ?? '');
  const memory = quantityValue(declared.get('memory') ?? '');
  const files: [string, string][] = [];
  if (cpu !== undefined) {
    const quota = String(Math.round(cpu * CPU_PERIOD_US));
    if (isUnified) files.push(['cpu.max', `${quota} ${CPU_PERIOD_US}`]);
    else files.push(['cpu/cpu.cfs_period_us', String(CPU_PERIOD_US)], ['cpu/cpu.cfs_quota_us', quota]);
  }
  if (memory !== undefined)
    files.push([isUnified ? 'memory.max' : 'memory/memory.limit_in_bytes', String(Math.round(memory))]);
  return files;
}

/**
 * Applies the node's declared capacity as limits on its cgroup. This is for nodes that run directly on this
 * machine; for a node in a container, the engine sets the limits.
 */
export async function enforceLimits(
  cgroup: string,
  capacity: string,
  missing: readonly string[],
): Promise<void> {
  const isUnified = existsSync(join(CGROUPS, 'cgroup.controllers'));
  for (const [file, value] of limitFiles(capacity, isUnified)) {
    if (missing.some((controller) => file.startsWith(controller))) continue;
    const [controller, name] = file.split('/');
    const path =
      name === undefined ? join(CGROUPS, cgroup, file) : join(CGROUPS, controller ?? '', cgroup, name);
    await writeFile(path, value);
  }
}
