import { type Clock, type Logger, type Timer } from '@kubelab/component-base';
import type { StartedWith } from '../core/restarts.ts';

export interface ProcessSpec {
  readonly command: string;
  readonly args: readonly string[];
  /** The name that `ps` and `pidof` show in place of the command. */
  readonly argv0?: string | undefined;
  /** Changes to the inherited environment. A variable whose value is undefined is removed. */
  readonly env?: Readonly<Record<string, string | undefined>> | undefined;
  /** stdout and stderr are appended to this file. If there is none, they are inherited. */
  readonly logFile?: string | undefined;
  /**
   * The cgroup (a path below each hierarchy's root) that contains the process and its children, so that they
   * are paused and killed together.
   */
  readonly cgroup?: string | undefined;
  /**
   * If true, the process stays in the process manager's process group and dies with the manager. Otherwise it
   * gets its own group.
   */
  readonly sharesGroup?: boolean | undefined;
  /** How long the process may take to shut down before it is killed. The default is 10 s. */
  readonly stopTimeoutMs?: number | undefined;
  /**
   * Set if this member runs in the same process as other members. The other fields then describe the shared
   * process.
   */
  readonly shared?: SharedSpec | undefined;
  /** The settings that this spec was made from. */
  readonly startedWith?: StartedWith | undefined;
}

/** How to start a member in a process that it shares with others. */
export interface SharedSpec {
  readonly process: string;
  /** The arguments of `kubelab` that would start the member in its own process. */
  readonly words: readonly string[];
  readonly logFile: string;
  /** The member is cut off while this file exists. */
  readonly cutFile: string;
}

/** A signal that stops a process. SIGPWR tells a kubelet that its node is shutting down. */
export type EndSignal = 'SIGTERM' | 'SIGPWR' | 'SIGKILL';

export interface RunningProcess {
  readonly pid: number;
  /** Resolves when the process has exited, with its exit code or signal: `exit 1`, `SIGKILL`. */
  readonly ended: Promise<string>;
  signal(signal: EndSignal): void;
  pause(): void;
  resume(): void;
}

export type Spawn = (name: string, spec: ProcessSpec) => RunningProcess;

/**
 * `down` means stopped on request. `waiting` means that the process has exited and will be restarted after a
 * backoff.
 */
export type KeptState = 'running' | 'paused' | 'waiting' | 'down';

export interface KeptProcess {
  readonly name: string;
  readonly state: KeptState;
  readonly pid?: number | undefined;
  readonly restarts: number;
  /** True if the process has exited several times in a row, and has not run for `RECOVERED_MS` since. */
  readonly isCrashing?: true | undefined;
  /** The exit code or signal of the last process. */
  readonly lastEnd?: string | undefined;
  /** The settings of the last process. They differ from the spec's if `start` was called while it ran. */
  readonly startedWith?: StartedWith | undefined;
}

interface Kept {
  spec: ProcessSpec;
  state: KeptState;
  process?: RunningProcess | undefined;
  restarts: number;
  /** How often the process has exited since it last ran steadily or was started on request. */
  exitsInRow: number;
  startedMs: number;
  timer?: Timer | undefined;
  /** Set if a start was requested while the old process was still stopping. */
  startAtEnd?: boolean;
  startedWith?: StartedWith | undefined;
  lastEnd?: string | undefined;
}

const BACKOFF_MIN_MS = 1000;
const BACKOFF_MAX_MS = 30_000;
/** The backoff is reset after a process has run for this long. */
const STEADY_MS = 30_000;
/** A process no longer counts as crashing after it has run for this long. */
export const RECOVERED_MS = 10_000;
const STOP_TIMEOUT_MS = 10_000;

/**
 * Keeps processes running.
 * KEEP-1: a process that exits is restarted after a backoff of 1 to 30 s.
 * KEEP-2: after `stop` and `kill` a process stays down until `start`.
 * KEEP-3: there is never more than one process with the same name.
 */
export class ProcessManager {
  readonly #spawn: Spawn;
  readonly #clock: Clock;
  readonly #log: Logger;
  readonly #kept = new Map<string, Kept>();
  #isEnding = false;

  constructor(spawn: Spawn, clock: Clock, log: Logger) {
    this.#spawn = spawn;
    this.#clock = clock;
    this.#log = log;
  }

  list(): KeptProcess[] {
    return [...this.#kept].map(([name, kept]) => {
      const { state, process, restarts, lastEnd, startedWith } = kept;
      const isNew = state === 'running' && this.#clock.monotonic() - kept.startedMs < RECOVERED_MS;
      const isCrashing = kept.exitsInRow > 1 && (state === 'waiting' || isNew);
      return {
        name,
        state,
        pid: process?.pid,
        restarts,
        lastEnd,
        ...(isCrashing && { isCrashing }),
        ...(startedWith && { startedWith }),
      };
    });
  }

  /** Starts the process unless it already runs. */
  start(name: string, spec: ProcessSpec): void {
    const kept = this.#kept.getOrInsertComputed(name, () => this.#new(spec));
    kept.spec = spec;
    if (kept.state === 'running') return;
    if (kept.state === 'paused') return this.resume(name);
    kept.timer?.cancel();
    kept.exitsInRow = 0;
    this.#run(name, kept);
  }

  /** Stops the process gracefully and starts it again without a backoff. Does nothing if it is down. */
  async restart(name: string): Promise<void> {
    const kept = this.#kept.get(name);
    if (kept === undefined || kept.state === 'down') return;
    await this.stop(name);
    if (!this.#isEnding) this.start(name, kept.spec);
  }

  /** Asks the process to stop, and kills it after its timeout. Resolves when it has exited. */
  async stop(name: string, signal: EndSignal = 'SIGTERM'): Promise<void> {
    const kept = this.#kept.get(name);
    if (kept === undefined) return;
    if (kept.state === 'paused') kept.process?.resume();
    const process = this.#markDown(kept);
    if (process === undefined) return;
    const timer = this.#clock.setTimer(kept.spec.stopTimeoutMs ?? STOP_TIMEOUT_MS, () =>
      process.signal('SIGKILL'),
    );
    process.signal(signal);
    await process.ended;
    timer.cancel();
  }

  /** Kills the process immediately, as a crash would. Resolves when it is gone. */
  async kill(name: string): Promise<void> {
    const kept = this.#kept.get(name);
    const process = kept === undefined ? undefined : this.#markDown(kept);
    process?.signal('SIGKILL');
    await process?.ended;
  }

  pause(name: string): void {
    const kept = this.#kept.get(name);
    if (kept?.state !== 'running') return;
    kept.process?.pause();
    kept.state = 'paused';
  }

  resume(name: string): void {
    const kept = this.#kept.get(name);
    if (kept?.state !== 'paused') return;
    kept.process?.resume();
    kept.state = 'running';
  }

  /**
   * Stops all processes in reverse order of their start. Processes that `groupOf` puts into one group are
   * stopped together.
   */
  async stopAll(groupOf: (name: string) => string = (name) => name): Promise<void> {
    // Processes that exit from now on are not restarted.
    this.#isEnding = true;
    const groups = Map.groupBy(this.#kept.keys(), groupOf);
    for (const names of [...groups.values()].toReversed())
      await Promise.all(names.map((name) => this.stop(name)));
  }

  #new(spec: ProcessSpec): Kept {
    return { spec, state: 'down', restarts: 0, exitsInRow: 0, startedMs: 0 };
  }

  #markDown(kept: Kept): RunningProcess | undefined {
    kept.timer?.cancel();
    kept.startAtEnd = false;
    kept.state = 'down';
    return kept.process;
  }

  #run(name: string, kept: Kept): void {
    kept.state = 'running';
    kept.startedWith = kept.spec.startedWith;
    if (kept.process !== undefined) {
      kept.startAtEnd = true;
      return;
    }
    const process = this.#spawn(name, kept.spec);
    kept.process = process;
    kept.startedMs = this.#clock.monotonic();
    void process.ended.then((how) => this.#onEnd(name, kept, how));
  }

  #onEnd(name: string, kept: Kept, how: string): void {
    kept.process = undefined;
    kept.lastEnd = how;
    if (kept.startAtEnd === true && kept.state === 'running') {
      kept.startAtEnd = false;
      this.#run(name, kept);
      return;
    }
    if (kept.state === 'down' || kept.state === 'waiting') return;
    if (this.#isEnding) {
      kept.state = 'down';
      return;
    }
    if (this.#clock.monotonic() - kept.startedMs >= STEADY_MS) kept.exitsInRow = 0;
    const exitsInRow = ++kept.exitsInRow;
    const delayMs = Math.min(BACKOFF_MAX_MS, BACKOFF_MIN_MS * 2 ** (exitsInRow - 1));
    kept.state = 'waiting';
    kept.restarts++;
    this.#log.warn('exited unexpectedly; restarting', { process: name, how, exitsInRow, delayMs });
    kept.timer = this.#clock.setTimer(delayMs, () => this.#run(name, kept));
  }
}
