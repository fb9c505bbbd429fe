import { type ChildProcess, spawn } from 'node:child_process';
import { availableParallelism } from 'node:os';

/** The lab under test and the busy-looping processes share this core, so that the rest of the machine stays usable. */
const CORE = String(availableParallelism() - 1);

/** A command prefix that pins a command and its children to one core. Empty if the system does not support pinning. */
export const onOneCore: readonly string[] = process.platform === 'linux' ? ['taskset', '-c', CORE] : [];

export const BUSY = 'const until = Date.now() + Number(process.argv[1]); while (Date.now() < until);';

/** Starts busy-looping processes on the core that `onOneCore` selects. They run for at most `forMs`. */
export function startHog(processes: number, forMs: number): { stop(): void } {
  const [command, ...rest] = [...onOneCore, process.execPath, '-e', BUSY, String(forMs)];
  const children: ChildProcess[] = Array.from({ length: processes }, () =>
    spawn(command ?? process.execPath, rest, { stdio: 'ignore' }),
  );
  return { stop: () => children.forEach((child) => child.kill('SIGKILL')) };
}
