/**
 * `live-memory.ts` preloads this module into each process of a lab. Processes that have not loaded it ignore
 * SIGWINCH.
 */
import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { getHeapCodeStatistics } from 'node:v8';
import type { LiveMemory } from './live-memory.ts';

/** Runs the garbage collector, and writes the memory that is still in use to a file. */
async function report(folder: string): Promise<void> {
  // Collect garbage several times, because Buffers are only freed after the collection that finds them
  // unreachable.
  for (let round = 0; round < 3; round++) await nextTurn(gc?.());

  const { heapUsed, external } = process.memoryUsage();
  const code = getHeapCodeStatistics();
  const memory: LiveMemory = {
    totalMb: (heapUsed + external) / 2 ** 20,
    codeMb: (code.code_and_metadata_size + code.bytecode_and_metadata_size) / 2 ** 20,
  };

  const path = join(folder, `heap-${process.pid}`);
  writeFileSync(`${path}.new`, JSON.stringify(memory));
  renameSync(`${path}.new`, path);
}

process.on('SIGWINCH', () => void report(process.env['KUBELAB_TEST_HEAPS'] ?? '.'));
