import type { Clock } from '@kubelab/component-base';
import {
  type EndSignal,
  type ProcessSpec,
  type RunningProcess,
  type SharedSpec,
  spawnProcess,
} from '@kubelab/lab/processes';

/**
 * How long a shared process may take to kill one of its members. After that, the process is considered hung,
 * and is killed together with all its members.
 */
const KILL_MS = 30_000;

interface Shared {
  readonly process: ReturnType<typeof spawnProcess>;
  /** For each running member, the function that reports its exit. */
  readonly members: Map<string, (how: string) => void>;
}

/**
 * Manages shared processes for the supervisor. A shared process starts with its first member, and exits when
 * its last member has exited.
 */
export class SharedProcesses {
  readonly #clock: Clock;
  readonly #running = new Map<string, Shared>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Starts a member. If its shared process is not running yet, that process is first started from
   * `processSpec`.
   */
  start(name: string, spec: SharedSpec, processSpec: ProcessSpec): RunningProcess {
    const { process, members } = this.#running.get(spec.process) ?? this.#spawn(spec.process, processSpec);
    const send = (order: Order) => process.send(order);
    const ended = new Promise<string>((resolve) => members.set(name, resolve));
    send({ name, op: 'start', spec });
    return {
      pid: process.pid,
      ended,
      signal: (op) => {
        send({ name, op });
        if (op !== 'SIGKILL') return;
        const timer = this.#clock.setTimer(KILL_MS, () => process.signal(op));
        void ended.then(() => timer.cancel());
      },
      pause: () => send({ name, op: 'pause' }),
      resume: () => send({ name, op: 'resume' }),
    };
  }

  #spawn(processName: string, spec: ProcessSpec): Shared {
    const members: Shared['members'] = new Map();
    const process = spawnProcess(processName, spec, (message) => {
      const { name, how } = message as Ended;
      const announce = members.get(name);
      members.delete(name);
      if (members.size > 0) return announce?.(how);
      this.#running.delete(processName);
      process.signal('SIGTERM');
      void process.ended.then(() => announce?.(how));
    });
    const shared = { process, members };
    this.#running.set(processName, shared);
    void process.ended.then((how) => {
      if (this.#running.get(processName) === shared) this.#running.delete(processName);
      for (const announce of members.values()) announce(how);
    });
    return shared;
  }
}

/** A message from the supervisor to a shared process about one of its members. */
export type Order =
  | { readonly name: string; readonly op: 'start'; readonly spec: SharedSpec }
  | { readonly name: string; readonly op: EndSignal | 'pause' | 'resume' };

/** The message from a shared process when one of its members has exited. */
export interface Ended {
  readonly name: string;
  readonly how: string;
}
