import type { Measurement, Measurements } from '../core/eviction-thresholds.ts';
import type { ContainerStats } from '../core/runtime.ts';
import { textOrEmpty } from '../files.ts';
import { diskFigures } from '../volumes/volume-usage.ts';

export interface NodeSignalsOptions {
  readonly rootDir: string;
  /**
   * The node's memory capacity. It can be less than the machine's memory, because the node's cgroup may have
   * a limit.
   */
  readonly memoryBytes: number;
  /**
   * The counters of the node's own cgroup, as shown by `kubectl top node`. They exclude other programs on the
   * machine.
   */
  nodeStats(): Promise<ContainerStats | undefined>;
  /** The path with the runtime's images; undefined if they are on the same disk as volumes. */
  imagePath(): Promise<string | undefined>;
}

/**
 * Measures the eviction signals: available memory, disk space and PIDs. Signals that cannot be measured on
 * this node are omitted.
 */
export async function nodeSignals(options: NodeSignalsOptions): Promise<Measurements> {
  const [memory, node, image, pids] = await Promise.all([
    memorySignal(options),
    diskSignals(options.rootDir),
    options.imagePath().then((path) => diskSignals(path ?? options.rootDir)),
    processSignal(),
  ]);
  return {
    ...(memory === undefined ? {} : { 'memory.available': memory }),
    ...(node === undefined ? {} : { 'nodefs.available': node.bytes, 'nodefs.inodesFree': node.inodes }),
    ...(image === undefined ? {} : { 'imagefs.available': image.bytes, 'imagefs.inodesFree': image.inodes }),
    ...(pids === undefined ? {} : { 'pid.available': pids }),
  };
}

interface Disk {
  readonly bytes: Measurement;
  readonly inodes: Measurement;
}

export async function diskSignals(path: string): Promise<Disk | undefined> {
  const disk = await diskFigures(path);
  if (disk === undefined) return undefined; // the path does not exist yet
  return {
    bytes: { available: disk.availableBytes, capacity: disk.capacityBytes },
    inodes: { available: disk.inodesFree, capacity: disk.inodes },
  };
}

/**
 * Measures available memory: the declared capacity minus the working set of all processes and pods, which
 * excludes reclaimable caches.
 */
async function memorySignal(options: NodeSignalsOptions): Promise<Measurement | undefined> {
  const capacity = options.memoryBytes;
  const stats = await options.nodeStats();
  return stats && { available: capacity - stats.workingSetBytes, capacity };
}

/**
 * Measures the available process IDs. A node has no PID limit of its own, so the machine's limit and usage
 * are used.
 */
export async function processSignal(): Promise<Measurement | undefined> {
  const running = Number(/ \d+\/(\d+) /.exec(await textOrEmpty('/proc/loadavg'))?.[1]);
  const capacity = Number.parseInt(await textOrEmpty('/proc/sys/kernel/pid_max'), 10);
  return Number.isNaN(running) || Number.isNaN(capacity)
    ? undefined
    : { available: capacity - running, capacity };
}
