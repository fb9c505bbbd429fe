/**
 * The `doctor` checks for the kernel on which nodes run, which may be in the container engine's virtual
 * machine. Pure.
 */
import { type DriverCapabilities, hasSecurityOption, isWsl } from '@kubelab/lab/plan';
import { type Facts, fine, type Verdict } from './facts.ts';

const GIB = 2 ** 30;
/**
 * Memory thresholds. An idle default lab uses about 670 MB, including its container engines
 * (bench/README.md). `MEMORY_GOOD_BYTES` is below 4 GiB because a 4 GiB machine reports somewhat less.
 */
const MEMORY_MIN_BYTES = 1.5 * GIB;
const MEMORY_GOOD_BYTES = 3.5 * GIB;
const DISK_MIN_BYTES = 2 * GIB;
const DISK_GOOD_BYTES = 6 * GIB;
/**
 * The kernel's default limit for inotify instances. inotify limits apply per user, and all nodes and their
 * pods run as the same user, so they share these limits.
 */
const INOTIFY_INSTANCES_MIN = 128;
const INOTIFY_WATCHES_MIN = 8192;
const INOTIFY_INSTANCES_GOOD = 512;

function gib(bytes: number): string {
  return `${(bytes / GIB).toFixed(1)} GiB`;
}

/**
 * Returns the kind of virtual machine in which nodes run, or undefined if they run on the same machine as
 * this process.
 */
export function vmOf({ engine }: Facts, driver: DriverCapabilities): string | undefined {
  return driver.needsEngine && engine.state === 'running' && !engine.isHere ? engine.mode : undefined;
}

export function asRoot(command: string, facts: Facts, driver: DriverCapabilities): string {
  const vm = vmOf(facts, driver);
  if (vm === 'colima') return `run "colima ssh -- sudo ${command}"`;
  // Under WSL, Docker Desktop uses the same kernel as this distribution.
  return vm === undefined || isWsl(facts.host)
    ? `run "sudo ${command}"`
    : `run "${command}" as root in the engine's virtual machine`;
}

export function memory(facts: Facts, driver: DriverCapabilities): Verdict | undefined {
  const { memoryBytes, availableBytes } = facts.kernel;
  if (memoryBytes === undefined) return undefined;
  const vm = vmOf(facts, driver);
  const free = availableBytes === undefined ? '' : `, ${gib(availableBytes)} available`;
  const found = `${gib(memoryBytes)}${vm === undefined ? '' : " in the engine's virtual machine"}${free}`;
  const smaller = 'run "kubelab up --nodes 1 --etcd 1 --apiservers 1" for a smaller lab';
  const problem = 'a default lab uses about 670 MB before any pod runs';
  if (memoryBytes >= MEMORY_GOOD_BYTES) {
    const isShort = availableBytes !== undefined && availableBytes < MEMORY_MIN_BYTES;
    return isShort
      ? { level: 'warning', found, problem, mend: `close other programs, or ${smaller}` }
      : fine(found);
  }
  const more = moreMemory(facts, vm);
  const level = memoryBytes < MEMORY_MIN_BYTES ? 'wrong' : 'warning';
  return { level, found, problem, mend: more === undefined ? smaller : `${more}, or ${smaller}` };
}

function moreMemory({ host }: Facts, vm: string | undefined): string | undefined {
  if (isWsl(host)) return 'set "memory=4GB" under [wsl2] in .wslconfig and run "wsl --shutdown"';
  if (vm === 'colima') return 'run "colima stop" and "colima start --memory 4"';
  if (vm === 'desktop') return 'give Docker Desktop 4 GB under Settings, Resources';
  return vm === undefined ? undefined : 'give the virtual machine 4 GB';
}

export function disk({ kernel: { diskFreeBytes } }: Facts, driver: DriverCapabilities): Verdict | undefined {
  if (diskFreeBytes === undefined) return undefined;
  const found = `${gib(diskFreeBytes)} free`;
  if (diskFreeBytes >= DISK_GOOD_BYTES) return fine(found);
  return {
    level: diskFreeBytes < DISK_MIN_BYTES ? 'wrong' : 'warning',
    found,
    problem: 'each node keeps its own copy of every image, and etcd stops when the disk is full',
    mend: driver.needsEngine
      ? 'free up disk space; "docker system df" shows what Docker uses'
      : 'free up disk space, or set KUBELAB_HOME to a folder on another disk',
  };
}

export function inotify(facts: Facts, driver: DriverCapabilities): Verdict | undefined {
  const { inotifyInstances: instances, inotifyWatches: watches } = facts.kernel;
  if (instances === undefined || watches === undefined) return undefined;
  const found = `${instances} instances, ${watches} watches`;
  const isTooLow = instances < INOTIFY_INSTANCES_MIN || watches < INOTIFY_WATCHES_MIN;
  if (!isTooLow && instances >= INOTIFY_INSTANCES_GOOD) return fine(found);
  const settings = [
    ...(instances < INOTIFY_INSTANCES_GOOD
      ? [`fs.inotify.max_user_instances=${INOTIFY_INSTANCES_GOOD}`]
      : []),
    ...(watches < INOTIFY_WATCHES_MIN ? ['fs.inotify.max_user_watches=524288'] : []),
  ];
  return {
    level: isTooLow ? 'warning' : 'note',
    found,
    problem: 'all nodes and pods share them, and many pods can fail with "too many open files"',
    mend:
      facts.netns.gaps?.some(({ feature }) => feature === 'root') === true
        ? 'run fewer nodes and pods'
        : asRoot(`sysctl -w ${settings.join(' ')}`, facts, driver),
  };
}

export function selinux({ selinux, engine }: Facts, driver: DriverCapabilities): Verdict | undefined {
  const labels =
    driver.needsEngine && engine.state === 'running' && hasSecurityOption(engine.info, 'selinux');
  if (!labels) return selinux === undefined ? undefined : fine(selinux);
  return {
    level: 'note',
    found: selinux ?? 'enabled in the engine',
    problem:
      "the lab's containers run with label=disable, so that they can read its folder and the engine's socket",
  };
}

export function wsl({ host, home }: Facts): Verdict | undefined {
  if (!isWsl(host)) return undefined;
  // WSL 1 has no Linux kernel, and reports a release such as "4.4.0-19041-Microsoft".
  if (host.release.endsWith('-Microsoft')) {
    const mend = 'run "wsl --set-version <distribution> 2" in Windows';
    return { level: 'wrong', found: 'WSL 1', problem: 'WSL 1 has no Linux kernel, which nodes need', mend };
  }
  if (!/^\/mnt\/[a-z]\//.test(home)) return fine('WSL 2');
  return {
    level: 'warning',
    found: `WSL 2, with labs in ${home}`,
    problem:
      'Windows drives are slow, and support neither Unix sockets nor the file permissions that keys need',
    mend: 'run "export KUBELAB_HOME=~/.kubelab"',
  };
}
