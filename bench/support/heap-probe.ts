import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';

/**
 * The `growth` benchmark preloads this module into each process of a lab. On SIGWINCH, the process runs the garbage collector and writes
 * the number of bytes in use to a file. Processes that have not loaded this module ignore the signal. The resident set size is not used,
 * because it also counts garbage and free heap space.
 */
async function report(folder: string): Promise<void> {
  // Collect garbage several times, because Buffers are only freed after the collection that finds them unreachable.
  for (let round = 0; round < 3; round++) await nextTurn(gc?.());
  const { heapUsed, external } = process.memoryUsage();
  const path = join(folder, String(process.pid));
  writeFileSync(`${path}.new`, String(heapUsed + external));
  renameSync(`${path}.new`, path);
}

process.on('SIGWINCH', () => void report(process.env['KUBELAB_BENCH_HEAPS'] ?? '.'));
