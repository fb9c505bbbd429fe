import { arch, cpus, loadavg, release, totalmem } from 'node:os';

/**
 * Describes the machine that runs the benchmarks. The load average is included, because results from a busy
 * machine are not reliable.
 */
export function machine() {
  const [cpu] = cpus();
  return {
    date: new Date().toISOString(),
    cpu: cpu?.model ?? 'unknown',
    cores: cpus().length,
    memoryMegabytes: Math.round(totalmem() / 2 ** 20),
    kernel: release(),
    arch: arch(),
    node: process.version,
    load1: loadavg()[0],
  };
}
