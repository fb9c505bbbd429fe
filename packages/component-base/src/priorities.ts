import { readdirSync, readFileSync } from 'node:fs';
import { getPriority, setPriority } from 'node:os';

/** The kernel's name for the threads in which V8 compiles and collects garbage. */
const WORKER_NAME = 'node-V8Worker';
/** Linux's lowest priority. */
const LAST = 19;

/** The priority of a process that has finished its work. */
const LATER = 10;

/**
 * Lowers the priority of an exiting process, so that the 20 ms spent freeing its memory do not delay other
 * processes.
 */
export function stepBack(): void {
  setPriorities(LATER, () => true);
}

/**
 * Gives V8's worker threads the lowest priority. They run for milliseconds at a time, especially after
 * startup, and would delay other processes on a machine with few cores. This only works on Linux, and only
 * with the necessary permission.
 */
export function quietWorkers(): void {
  setPriorities(
    LAST,
    (thread) => readFileSync(`/proc/self/task/${thread}/comm`, 'utf8').trim() === WORKER_NAME,
  );
}

/** On Linux, each thread has its own priority, so it is set thread by thread. */
function setPriorities(priority: number, isMeant: (thread: string) => boolean): void {
  if (process.platform !== 'linux') return;
  try {
    for (const thread of readdirSync('/proc/self/task')) {
      // A thread that already has a lower priority keeps it, because only the administrator may raise it
      // again.
      if (isMeant(thread) && getPriority(Number(thread)) < priority) setPriority(Number(thread), priority);
    }
  } catch {
    // This is only an optimization, so a missing /proc or permission is ignored.
  }
}
