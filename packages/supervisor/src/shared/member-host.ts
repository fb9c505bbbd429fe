import { appendFileSync, existsSync } from 'node:fs';
import { type Clock, createLogger, type Logger, prepareMember, UsageError } from '@kubelab/component-base';
import { tellCut } from '@kubelab/component-base/cut-off';
import type { EndSignal, RunningProcess, SharedSpec } from '@kubelab/lab/processes';
import { MemberScope } from './member-scope.ts';
import { loadProgram } from './programs.ts';

/** The timeout for cleaning up after a member has crashed or been killed. */
const CLEAN_UP_MS = 3000;

/** etcd starts first, then the API servers, then all other members. */
const EARLY = ['etcd-lite', 'apiserver'];
/**
 * How long a member waits for its dependencies to start. There is a limit because a dependency may itself be
 * waiting for a member that is down.
 */
const TURN_MS = 10_000;

/** Runs members in this process. To the process manager, each member looks like a separate process. */
export class MemberHost {
  readonly #clock: Clock;
  readonly #load: typeof loadProgram;
  readonly #members = new Set<HostedMember>();

  constructor(clock: Clock, load = loadProgram) {
    this.#clock = clock;
    this.#load = load;
  }

  start(spec: SharedSpec): RunningProcess {
    const member = new HostedMember(spec, this.#clock, this.#load, this.#turnOf(spec));
    this.#members.add(member);
    void member.ended.then(() => this.#members.delete(member));
    return member;
  }

  /**
   * Waits until this member's dependencies have started. Otherwise the member's first request would fail, and
   * the retry backoff would take longer than this wait.
   */
  async #turnOf({ words: [component = ''] }: SharedSpec): Promise<void> {
    const earlier = EARLY.includes(component) ? EARLY.slice(0, EARLY.indexOf(component)) : EARLY;
    const awaited = [...this.#members].filter((member) => earlier.includes(member.component));
    if (awaited.length > 0)
      await atMost(this.#clock, TURN_MS, Promise.all(awaited.map(({ started }) => started)));
  }

  readCutFiles(): void {
    for (const member of this.#members) member.readCutFile();
  }

  /**
   * Installs process-wide handlers for SIGUSR2 and uncaught errors. An uncaught error affects only the member
   * that threw it. Errors that belong to no member go to `fatal`.
   */
  takeOverProcess(fatal: MemberScope['fatal']): void {
    process.on('SIGUSR2', () => this.readCutFiles());
    const end = (msg: string) => (err: unknown) => (MemberScope.current()?.onUncaught ?? fatal)(msg, err);
    process.removeAllListeners('uncaughtException').on('uncaughtException', end('uncaught exception'));
    process.removeAllListeners('unhandledRejection').on('unhandledRejection', end('unhandled rejection'));
  }
}

class HostedMember implements RunningProcess {
  readonly pid = process.pid;
  readonly component: string;
  /** Resolves when the start has succeeded or failed. */
  readonly started: Promise<void>;
  readonly ended: Promise<string>;
  readonly #spec: SharedSpec;
  readonly #scope: MemberScope;
  /** Resolves with the member's exit reason, as soon as that is known. */
  readonly #end = Promise.withResolvers<string>();
  #isEnding = false;
  #log: Logger;
  #stop = (): void => this.#endAs('SIGTERM');
  #shutDown: (() => void) | undefined;
  #stopParts = (): Promise<void> => Promise.resolve();

  constructor(spec: SharedSpec, clock: Clock, load: typeof loadProgram, turn: Promise<void>) {
    this.#spec = spec;
    this.component = spec.words[0] ?? '';
    // In a shared container, the component's name selects its lines, including an error from loading it.
    this.#log = this.#logger(this.component, false);
    this.#scope = new MemberScope(clock, (msg, err) => this.#fail(msg, err));
    this.started = this.#scope
      .run(() => this.#start(load, turn))
      .catch((err: unknown) => this.#fail('start failed', err));
    this.ended = this.#end.promise.then(async (how) => {
      // Call `#stopParts` now, and again once startup has finished, because a startup in progress may
      // register more stop handlers.
      const stopped = this.#scope.run(() =>
        Promise.all([this.#stopParts(), this.started.then(this.#stopParts)]),
      );
      await atMost(clock, CLEAN_UP_MS, stopped);
      this.#scope.close();
      return how;
    });
  }

  signal(signal: EndSignal): void {
    if (signal === 'SIGKILL') this.#endAs(signal);
    else this.#scope.run((signal === 'SIGPWR' && this.#shutDown) || this.#stop);
  }
  pause(): void {
    this.#scope.pause();
  }
  resume(): void {
    this.#scope.resume();
  }

  readCutFile(): void {
    const isCut = existsSync(this.#spec.cutFile);
    if (this.#isEnding || isCut === this.#scope.isCut) return;
    tellCut(this.#log, isCut);
    this.#scope.setCut(isCut);
  }

  async #start(load: typeof loadProgram, turn: Promise<void>): Promise<void> {
    const [component = '', ...words] = this.#spec.words;
    const { member, argv } = await load(component, words, (shutDown) => (this.#shutDown = shutDown));
    await Promise.race([turn, this.#end.promise]);
    this.#log = this.#logger(
      member.name,
      Number(argv.findLast((word) => word.startsWith('--v='))?.slice(4)) >= 4,
    );
    const { clock, fatal } = this.#scope;
    const prepared = await prepareMember(member, argv, { log: this.#log, clock, fatal });
    if (typeof prepared === 'string')
      throw new UsageError('cannot start the component: its arguments only print its help or version');
    if (this.#isEnding) return;
    this.#scope.onUncaught = prepared.onUncaught;
    this.#stop = () => void prepared.stop().then(() => this.#endAs('exit 0'));
    this.#stopParts = () => prepared.stopParts(new Error('the component has exited'));
    this.readCutFile();
    await member.start({ ...prepared.context, stop: this.#stop }).catch((error: unknown) => {
      if (!prepared.context.signal.aborted) throw error;
    });
  }

  #fail(msg: string, err: unknown): void {
    this.#log.error(msg, { err });
    this.#endAs('exit 1');
  }

  /**
   * SHARE-2: terminates the member. Afterwards it sends no messages and writes no logs, like a process that
   * has exited.
   */
  #endAs(how: string): void {
    this.#isEnding = true;
    this.#scope.setCut(true);
    this.#scope.resume();
    this.#end.resolve(how);
  }

  /**
   * Creates the member's logger. It reopens the log file for each line, so that a thousand members do not
   * keep a thousand files open.
   */
  #logger(component: string, isVerbose: boolean): Logger {
    const write = (line: string) => {
      try {
        if (!this.#isEnding) appendFileSync(this.#spec.logFile, line, { mode: 0o600 });
      } catch {
        // Ignore the error, so that a full disk does not stop the component.
      }
    };
    return createLogger(component, isVerbose ? 'debug' : 'info', [{ write }]);
  }
}

async function atMost(clock: Clock, ms: number, work: Promise<unknown>): Promise<void> {
  const late = Promise.withResolvers<void>();
  const timer = clock.setTimer(ms, late.resolve);
  await Promise.race([work, late.promise]);
  timer.cancel();
}
