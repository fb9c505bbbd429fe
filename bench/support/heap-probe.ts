import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';

/**
 * The measure `growth` loads this file into each process of a lab. On SIGWINCH, which processes without it ignore, the process collects its
 * garbage and writes down how many bytes it still holds. Its size in the kernel's eyes would also count garbage and free room.
 */
async function report(folder: string): Promise<void> {
  // Buffers are freed after the collection that finds them unused.
  for (let round = 0; round < 3; round++) await nextTurn(gc?.());
  const { heapUsed, external } = process.memoryUsage();
  const path = join(folder, String(process.pid));
  writeFileSync(`${path}.new`, String(heapUsed + external));
  renameSync(`${path}.new`, path);
}

process.on('SIGWINCH', () => void report(process.env['KUBELAB_BENCH_HEAPS'] ?? '.'));
