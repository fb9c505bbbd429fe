import { readFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { attempt } from '@kubelab/component-base';
import { expecting } from '@kubelab/component-base/errors';
import type { ContainerStats, InterfaceStats, Pressure, Pressures } from '../../core/runtime.ts';
import { cgroupFolders, UNIFIED } from './cgroup-folders.ts';

type Counted = Omit<ContainerStats, 'network'>;

/** The kernel's clock ticks are always 100 per second for user space. */
const NANOSECONDS_A_TICK = 10_000_000;

/**
 * Reads the kernel's counters for a process's cgroup and its descendants. Asking the container engine instead
 * would take a second per container. Returns undefined if the process has exited or no longer belongs to the
 * container. `root` is the folder that contains `proc` and `sys`.
 */
export async function cgroupStats(
  pid: number,
  nowMs: number,
  containerId = '',
  root = '/',
): Promise<ContainerStats | undefined> {
  // Read this file asynchronously, because the read may block on a kernel lock that is held while a container
  // starts. The counter files below are read synchronously, which is much cheaper.
  const membership = await readFile(join(root, `proc/${pid}/cgroup`), 'utf8').catch(
    expecting('ENOENT', 'ESRCH', 'ENODEV'),
  );
  if (membership?.includes(containerId) !== true) return undefined;
  const folders = await cgroupFolders(membership, root);
  const unified = folders.has('memory') ? undefined : folders.get(UNIFIED);
  const counted = unified === undefined ? statsV1(folders, nowMs) : statsV2(unified, nowMs);
  if (counted === undefined) return undefined;
  const processes = readIn(unified ?? folders.get('pids'), 'pids.current');
  const members = readIn(unified ?? folders.get('memory'), 'cgroup.procs');
  const interfaces = read(join(root, `proc/${pid}/net/dev`));
  const network = interfaceStats(interfaces ?? '');
  const events =
    unified === undefined
      ? readIn(folders.get('memory'), 'memory.oom_control')
      : readIn(unified, 'memory.events');
  const parent = dirname(unified ?? folders.get('cpu') ?? '');
  const ofPod = basename(parent).startsWith('pod') ? readIn(parent, 'cpu.stat') : undefined;
  return {
    ...counted,
    network,
    ...(events !== undefined && { oomKills: fields(events)('oom_kill') }),
    ...(ofPod !== undefined && { podThrottling: throttling(ofPod) }),
    ...(unified !== undefined && {
      pressure: pressures(unified),
      podPressure: ofPod === undefined ? undefined : pressures(parent),
    }),
    ...(processes === undefined ? {} : { processCount: Number(processes) }),
    ...(members !== undefined && { threadGroupCount: members.match(/\d+/g)?.length ?? 0 }),
  };
}

function statsV1(folders: ReadonlyMap<string, string>, nowMs: number): Counted | undefined {
  const usage = readIn(folders.get('memory'), 'memory.usage_in_bytes');
  const stat = readIn(folders.get('memory'), 'memory.stat');
  const nanoseconds = readIn(folders.get('cpuacct'), 'cpuacct.usage');
  const split = readIn(folders.get('cpuacct'), 'cpuacct.stat');
  const throttled = readIn(folders.get('cpu'), 'cpu.stat');
  if (usage === undefined || nanoseconds === undefined) return undefined;
  const memoryOf = fields(stat);
  const cpuOf = fields(split);
  return {
    atMs: nowMs,
    cpuNanoseconds: Number(nanoseconds),
    userNanoseconds: cpuOf('user') * NANOSECONDS_A_TICK,
    systemNanoseconds: cpuOf('system') * NANOSECONDS_A_TICK,
    ...throttling(throttled),
    ...memoryFigures(Number(usage), memoryOf('total_inactive_file')),
    rssBytes: memoryOf('total_rss'),
    cacheBytes: memoryOf('total_cache'),
    pageFaults: memoryOf('total_pgfault'),
    majorPageFaults: memoryOf('total_pgmajfault'),
  };
}

/** Reads the files of a cgroup of version 2. */
export function statsV2(folder: string, nowMs: number): Counted | undefined {
  const usage = read(join(folder, 'memory.current'));
  const stat = read(join(folder, 'memory.stat'));
  const cpu = read(join(folder, 'cpu.stat'));
  if (cpu === undefined) return undefined;
  const memoryOf = fields(stat);
  const cpuOf = fields(cpu);
  // The root cgroup of the machine has no `memory.current`.
  const bytes = usage === undefined ? memoryOf('anon') + memoryOf('file') : Number(usage);
  return {
    atMs: nowMs,
    cpuNanoseconds: cpuOf('usage_usec') * 1000,
    userNanoseconds: cpuOf('user_usec') * 1000,
    systemNanoseconds: cpuOf('system_usec') * 1000,
    ...throttling(cpu),
    ...memoryFigures(bytes, memoryOf('inactive_file')),
    rssBytes: memoryOf('anon'),
    cacheBytes: memoryOf('file'),
    pageFaults: memoryOf('pgfault'),
    majorPageFaults: memoryOf('pgmajfault'),
  };
}

function pressures(folder: string): Pressures | undefined {
  const [cpu, memory, io] = ['cpu', 'memory', 'io'].map((name) =>
    pressure(readIn(folder, `${name}.pressure`)),
  );
  return cpu && memory && io && { cpu, memory, io };
}

/** Parses lines such as `some avg10=0.50 avg60=0.10 avg300=0.02 total=1234`. */
function pressure(text: string | undefined): Pressure | undefined {
  if (text === undefined) return undefined;
  const line = (kind: string) => {
    const of = (name: string) => Number(new RegExp(`^${kind}.* ${name}=(\\S+)`, 'm').exec(text)?.[1] ?? 0);
    return { total: of('total'), avg10: of('avg10'), avg60: of('avg60'), avg300: of('avg300') };
  };
  return { full: line('full'), some: line('some') };
}

/** Parses `cpu.stat`, whose time is in nanoseconds in cgroup v1 and in microseconds in v2. */
function throttling(text: string | undefined) {
  const of = fields(text);
  const throttledNanoseconds = of('throttled_time') + of('throttled_usec') * 1000;
  return { periods: of('nr_periods'), throttledPeriods: of('nr_throttled'), throttledNanoseconds };
}

/** Computes the working set: the memory usage minus the inactive cache, which can be freed immediately. */
function memoryFigures(memoryBytes: number, inactiveBytes: number) {
  return { memoryBytes, workingSetBytes: Math.max(0, memoryBytes - inactiveBytes) };
}

/** Parses lines of `name value`. */
function fields(text = ''): (name: string) => number {
  const values = new Map(text.split('\n').map((line) => line.split(' ') as [string, string]));
  return (name) => Number(values.get(name) ?? 0);
}

/** Parses the kernel's table of network interfaces, without loopback. */
export function interfaceStats(table: string): InterfaceStats[] {
  return table.split('\n').flatMap((line) => {
    const [name, counters] = line.split(':');
    if (name === undefined || counters === undefined || name.trim() === 'lo') return [];
    // The first eight columns count received traffic, and the next eight count transmitted traffic.
    const columns = counters.trim().split(/\s+/).map(Number);
    const [rxBytes = 0, rxPackets = 0, rxErrors = 0, rxDropped = 0] = columns;
    const [txBytes = 0, txPackets = 0, txErrors = 0, txDropped = 0] = columns.slice(8);
    return [
      { name: name.trim(), rxBytes, rxPackets, rxErrors, rxDropped, txBytes, txPackets, txErrors, txDropped },
    ];
  });
}

function readIn(folder: string | undefined, file: string): string | undefined {
  return folder === undefined ? undefined : read(join(folder, file));
}

function read(path: string): string | undefined {
  // The figure is then left out. The error varies: ENOENT for a disabled controller, ENODEV for a cgroup that
  // is being removed, ESRCH for a process that has exited, and EOPNOTSUPP for disabled pressure files.
  return attempt(() => readFileSync(path, 'utf8').trim());
}
