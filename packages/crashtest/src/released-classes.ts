/** Extends `Session` and `Search` with the arguments and methods of earlier releases. */
import type { Baseline } from './core/checks.ts';
import { Replayer } from './replay.ts';
import { Search as CurrentSearch, type SearchOptions } from './search.ts';
import { Session as CurrentSession, type SessionOptions } from './session.ts';

type Output = Pick<SessionOptions, 'tell' | 'warn'>;
type TrialArguments = Parameters<CurrentSession['trial']>;

export class Session extends CurrentSession {
  readonly #output: { tell: Output['tell'] | undefined };

  constructor(options: Omit<SessionOptions, keyof Output> & Partial<Output>) {
    const output = { tell: options.tell };
    const tell = (line: string) => output.tell?.(line);
    super({ ...options, tell, warn: options.warn ?? tell });
    this.#output = output;
  }

  override learn(tell = this.#output.tell): Promise<Baseline> {
    this.#output.tell = tell;
    return super.learn();
  }

  override trial(...args: TrialArguments | [Baseline, ...TrialArguments]) {
    if (args.length === 3) return super.trial(...args);
    const [baseline, ...rest] = args;
    this.baseline = baseline;
    return super.trial(...rest);
  }
}

export class Search extends CurrentSearch {
  readonly #options: SearchOptions;
  #replayer: Replayer | undefined;

  constructor(options: SearchOptions) {
    super(options);
    this.#options = options;
  }

  /** @deprecated Use `Replayer`. */
  async replay(attempts: number): Promise<void> {
    const [[session], [fault]] = [this.#options.sessions, this.#options.faults];
    if (session === undefined || fault === undefined) return;
    this.#replayer = new Replayer({ ...this.#options, session, fault, attempts, recorded: {} });
    await this.#replayer.run();
  }

  override result(): ReturnType<CurrentSearch['result']> {
    return this.#replayer?.result() ?? super.result();
  }
}
