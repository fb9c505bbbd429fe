import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { harmless, ifMissing } from '@kubelab/component-base/errors';
import { tryDocker } from '@kubelab/lab/docker';
import type { RunningEngine } from '@kubelab/lab/plan';
import { tryRun } from '@kubelab/lab/processes';
import { type KernelFacts, MODULES } from './core/facts.ts';

/**
 * A shell script that prints one system fact per line. It runs on this machine or in a container. `$1` is a
 * folder whose disk is checked for free space. The folder does not have to exist yet.
 */
const SCRIPT = `
if [ -e /sys/fs/cgroup/cgroup.controllers ]; then echo cgroup 2 $(cat /sys/fs/cgroup/cgroup.controllers)
elif [ -d /sys/fs/cgroup ]; then echo cgroup 1 $(ls /sys/fs/cgroup | tr , ' '); fi
cat /proc/meminfo
cd /proc/sys/fs/inotify && echo inotify $(cat max_user_instances max_user_watches)
[ -f /proc/sys/net/bridge/bridge-nf-call-iptables ] && echo bridges 1 || echo bridges 0
folder=$1; until [ -e "$folder" ]; do folder=$(dirname "$folder"); done
stat -f -c 'disk %a %S' "$folder"; true`;

const CONTAINER_MARKS = ['/.dockerenv', '/run/.containerenv', '/run/systemd/container'];

function parseKernel(text: string): KernelFacts {
  const lines = new Map(
    text
      .split('\n')
      .map((line) => line.split(/:?\s+/))
      .map(([key, ...words]) => [key, words]),
  );
  const number = (key: string, index = 0, unit = 1) => {
    const value = Number(lines.get(key)?.[index]) * unit;
    return Number.isNaN(value) ? undefined : value;
  };
  return {
    cgroupVersion: lines.get('cgroup')?.[0],
    controllers: lines.get('cgroup')?.slice(1),
    memoryBytes: number('MemTotal', 0, 1024),
    availableBytes: number('MemAvailable', 0, 1024),
    diskFreeBytes: number('disk', 0, number('disk', 1)),
    inotifyInstances: number('inotify', 0),
    inotifyWatches: number('inotify', 1),
    filtersBridges: lines.has('bridges') ? number('bridges') === 1 : undefined,
  };
}

/** Collects information about this machine's kernel, and the free disk space in `folder`. */
export async function ownKernel(folder: string, release: string): Promise<KernelFacts> {
  // If the script fails, its facts stay unknown, and the rest of the report is still useful.
  const text = await tryRun(['sh', '-c', SCRIPT, 'sh', folder]);
  const missing = await missingModules(`/lib/modules/${release}`);
  return {
    ...parseKernel(text ?? ''),
    missingModules: missing,
    isFixed: missing === undefined || (await isConfined()),
  };
}

/** Reports whether this process is in a container or a user namespace. */
async function isConfined(): Promise<boolean> {
  const ids = await readFile('/proc/self/uid_map', 'utf8').catch(ifMissing);
  return ids?.includes('4294967295') === false || CONTAINER_MARKS.some((path) => existsSync(path));
}

/**
 * Collects information about the kernel of the engine's virtual machine. Most of it is read from inside a
 * container, so it is only available once kubelab's image exists.
 */
export async function engineKernel({ info }: RunningEngine): Promise<KernelFacts> {
  // Without an image, the facts come from the engine's own description below.
  const [image] = (await tryDocker('images', '--quiet', 'kubelab'))?.split('\n') ?? [];
  const options = ['--rm', '--network', 'none', '--entrypoint', 'sh'];
  // The same applies if the container fails.
  const text = image ? await tryDocker('run', ...options, image, '-c', SCRIPT, 'sh', '/') : undefined;
  if (text !== undefined) return parseKernel(text);
  const limits = Object.entries({ cpu: info.CpuCfsQuota, memory: info.MemoryLimit, pids: info.PidsLimit });
  return {
    cgroupVersion: info.CgroupVersion,
    controllers: limits.flatMap(([name, isThere]) => (isThere === false ? [] : [name])),
    memoryBytes: info.MemTotal,
  };
}

/**
 * Returns the modules that are neither built in nor installed, or undefined if the kernel's module lists are
 * missing, as in a container.
 */
export async function missingModules(
  folder: string,
  names: readonly string[] = MODULES,
): Promise<string[] | undefined> {
  const read = (name: string) => readFile(`${folder}/${name}`, 'utf8');
  const lists = await Promise.all([read('modules.builtin'), read('modules.dep')]).catch(
    harmless('the modules are reported as unknown'),
  );
  return lists && names.filter((name) => !lists.some((list) => list.includes(`/${name}.ko`)));
}
