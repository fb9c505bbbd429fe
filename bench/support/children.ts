import { type ChildProcess, spawn, type SpawnOptions } from 'node:child_process';

const running = new Set<ChildProcess>();

// Kill all child processes when the benchmark exits, for whatever reason.
process.once('exit', () => {
  for (const child of running) child.kill('SIGKILL');
});

/** Like `spawn`, but the child is killed when this process exits. */
export function spawnChild(command: string, words: readonly string[], options: SpawnOptions): ChildProcess {
  const child = spawn(command, words, options);
  running.add(child);
  child.once('close', () => running.delete(child));
  return child;
}
