import { type ChildProcess, spawn } from 'node:child_process';
import { availableParallelism } from 'node:os';

/**
 * The lab under test and the busy-looping processes share this core, so that the rest of the machine stays
 * usable.
 */
const CORE = String(availableParallelism() - 1);

/**
 * A command prefix that pins a command and its children to one core. Empty if the system does not support
 * pinning.
 */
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

/**
 * Keeps all cores and the disk busy for at most `forMs`, with loops and with writers that sync files in
 * `folder`. Each has its own session, because Linux may give all processes of a session a single share of the
 * CPU. They run in `cgroup`, if that folder is given.
 */
export function loadMachine(
  loops: number,
  writers: number,
  folder: string,
  forMs: number,
  cgroup?: string,
): Disposable {
  const work = [
    ...Array.from({ length: loops }, () => ':'),
    ...Array.from({ length: writers }, (_, at) => `dd if=/dev/zero of=load-${at} bs=1M count=64 conv=fsync`),
  ];
  const enter = cgroup === undefined ? '' : `echo $$ >${cgroup}/cgroup.procs; `;
  const children = work.map((step) =>
    spawn('timeout', [String(forMs / 1000), 'sh', '-c', `${enter}while :; do ${step}; done`], {
      cwd: folder,
      stdio: 'ignore',
      detached: true,
    }),
  );
  // `timeout` passes the signal on to its children.
  return { [Symbol.dispose]: () => children.forEach((child) => child.kill()) };
}
