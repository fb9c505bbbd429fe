/**
 * Measures the memory that a lab's processes still use after a garbage collection. The resident set size
 * cannot show a small leak, because it also counts garbage and free heap space.
 */
import { existsSync, readFileSync } from 'node:fs';
import { readFile, rm } from 'node:fs/promises';
import { stripTypeScriptTypes } from 'node:module';
import { join } from 'node:path';
import { eventually } from '@kubelab/component-base/testing';

export interface LiveMemory {
  readonly totalMb: number;
  /** The part that holds compiled code. It grows until V8 has optimized every function that runs often. */
  readonly codeMb: number;
}

/** Returns the environment for `kubelab up` with which the lab's processes can report to this folder. */
export function probeEnvironment(folder: string): Record<string, string> {
  // The code is part of the URL, because a node cannot read the tests' files.
  const code = stripTypeScriptTypes(readFileSync(new URL('./heap-probe.ts', import.meta.url), 'utf8'));
  const probe = `data:text/javascript;base64,${Buffer.from(code).toString('base64')}`;
  return { NODE_OPTIONS: `--expose-gc --import=${probe}`, KUBELAB_TEST_HEAPS: folder };
}

export async function liveMemoryOf(pid: number, folder: string): Promise<LiveMemory> {
  const path = await reportPathOf(pid, folder);
  process.kill(pid, 'SIGWINCH');
  await eventually(`process ${pid} has reported its memory usage`, () => existsSync(path), 120_000);
  const memory = JSON.parse(await readFile(path, 'utf8')) as LiveMemory;
  await rm(path);
  return memory;
}

/**
 * On Linux, a process on a node has its own view of the file system, and another ID in the node's PID
 * namespace.
 */
async function reportPathOf(pid: number, folder: string): Promise<string> {
  if (process.platform !== 'linux') return join(folder, `heap-${pid}`);

  const ownPid = /^NSpid:.*\s(\d+)$/m.exec(await readFile(`/proc/${pid}/status`, 'utf8'))?.[1] ?? pid;
  return join(`/proc/${pid}/root`, folder, `heap-${ownPid}`);
}
