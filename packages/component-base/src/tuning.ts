import { loadavg, availableParallelism } from 'node:os';
import { getHeapSpaceStatistics } from 'node:v8';
import { collectGarbage } from './collect-garbage.ts';
import { setV8Flag } from './v8-flags.ts';

/**
 * False if `KUBELAB_TUNING=off` is set. The process then disables optional speed and memory optimizations
 * (`etcd-lite/src/tuning/`, batched gRPC calls, and writes that block the event loop). Its behaviour stays
 * the same, which helps to rule out an optimization as the cause of a bug. The setting applies to the whole
 * process.
 */
export const isTuned = process.env['KUBELAB_TUNING'] !== 'off';

/**
 * Makes V8 free the memory used to compile a function as soon as that compilation finishes. By default V8
 * waits until its compile queue is empty, and the first burst of requests queues hundreds of functions.
 * Freeing early saves tens of megabytes that the process would otherwise keep.
 */
export function freeCompilationsEarly(): void {
  setV8Flag('--no-maglev-destroy-on-background', '--maglev-destroy-on-background');
}

/**
 * Reduces memory use by making V8 collect the old generation once it has grown by a third. By default, V8
 * lets it grow up to fourfold. The setting suits components with small heaps. Call this function after
 * startup, because changing the V8 flag invalidates the cache of compiled code.
 */
export function keepHeapSmall(): void {
  const flag = '--heap-growing-percent=';
  // Do not override the flag if it is already set, because a large lab starts its control plane with a larger
  // value.
  if (!process.execArgv.some((word) => word.startsWith(flag))) setV8Flag(`${flag}33`, `${flag}0`);
}

const STARTUP_MS = 10_000;

/**
 * Raises the number of calls after which V8 optimizes a function, for the first seconds of the process. Most
 * code that is hot during startup is not needed again, so optimizing it would waste time and memory.
 */
export function optimizeLater(): void {
  const usual = '--invocation-count-for-maglev=400';
  setV8Flag('--invocation-count-for-maglev=3000', usual);
  setTimeout(() => setV8Flag(usual, usual), STARTUP_MS).unref();
}

const TRIM = { intervalMs: 15_000, growth: 1.15, busyShareMax: 0.1, heapBytesMax: 100 << 20 };

/**
 * Returns unused memory to the system after the start, and again whenever the process has grown. V8 would
 * keep it, because an idle process allocates too little to cause a full collection. The collection pauses the
 * process for up to a tenth of a second, so it waits until both the process and the machine are quiet.
 */
export function trimWhenIdle(): void {
  let trimmedBytes = 0;
  let last = performance.eventLoopUtilization();

  setInterval(() => {
    const { utilization } = performance.eventLoopUtilization(last);
    last = performance.eventLoopUtilization();
    const { heapUsed } = process.memoryUsage();
    const isQuiet = utilization < TRIM.busyShareMax && (loadavg()[0] ?? 0) < 4 * availableParallelism();
    if (!isQuiet || oldBytes() < trimmedBytes * TRIM.growth || heapUsed > TRIM.heapBytesMax) return;

    collectGarbage({ type: 'major', flavor: 'last-resort' });
    trimmedBytes = oldBytes();
  }, TRIM.intervalMs).unref();
}

/**
 * Returns the size of the old generation and of the buffers outside the heap. The resident size does not
 * show growth, because it shrinks whenever the kernel drops cached pages of the Node.js binary.
 */
function oldBytes(): number {
  const old = getHeapSpaceStatistics().filter((space) => !space.space_name.startsWith('new_'));
  return old.reduce((bytes, space) => bytes + space.space_size, process.memoryUsage().external);
}
