/**
 * Handles the tutor's requests from the dashboard and from commands inside the lab. Both use the dashboard's
 * channel protocol.
 */
import type { ChildProcessWithoutNullStreams } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import type { Readable } from 'node:stream';
import { errorMessage, harmless, UsageError } from '@kubelab/component-base';
import type { OpenLab } from '@kubelab/lab';
import { LESSON_NODES } from '@kubelab/lab/plan';
import { tryRun } from '@kubelab/lab/processes';
import { parsePageMessage, STREAMS_MAX } from '@kubelab/ui-common/channel';
import { allowedCommand, isInterruptible } from '../core/allowed.ts';
import { ended, Machine, start } from '../machine.ts';
import { addTrusted } from '../records.ts';
import type { ViewFeed } from './view-feed.ts';

/**
 * Handles a button press in the lesson pane. `button` is a `kubelab learn` subcommand or a lesson name.
 * Returns false if the step's check fails.
 */
export type Press = (
  pressed: { readonly button: string; readonly skips: boolean },
  tell: (text: string) => void,
) => Promise<boolean>;

export interface Tutor {
  readonly lab: OpenLab;
  /**
   * The command line that starts `kubelab` on the host. It is used to run the `kubelab` commands that the
   * user types inside the lab.
   */
  readonly kubelab: readonly string[];
  readonly press: Press;
  readonly feed: ViewFeed;
}

/** A client of the tutor: either the dashboard or the relay inside the lab. */
export interface Caller {
  /**
   * Whether this caller may approve running a lesson. Only the dashboard's user may, because a call from
   * inside the lab could come from a lesson's own script.
   */
  readonly mayConsent: boolean;
  /**
   * The encoding of event text. The dashboard receives UTF-8 text. The relay inside the lab receives raw
   * bytes as `latin1`, one character per byte.
   */
  readonly encoding: 'utf8' | 'latin1';
  /**
   * Sends an event, and resolves when the connection can take more data. For an `end` event, `text` is empty
   * on success, and otherwise the exit code or an error message.
   */
  send(event: {
    readonly id: number;
    readonly kind: 'data' | 'error' | 'end';
    readonly text: string;
  }): Promise<void>;
}

interface Call {
  input?(text: string): void;
  size?(columns: number, rows: number): void;
  end(): void;
}

/** Serves the calls of one connection. */
export class Calls {
  readonly #tutor: Tutor;
  readonly #caller: Caller;
  readonly #open = new Map<number, Promise<Call | undefined>>();

  constructor(tutor: Tutor, caller: Caller) {
    this.#tutor = tutor;
    this.#caller = caller;
  }

  receive(text: string): void {
    const message = parsePageMessage(text);
    if (message === undefined) return;
    const { id } = message;
    const call = this.#open.get(id);
    if (message.op === 'input') void call?.then((open) => open?.input?.(message.text));
    else if (message.op === 'size') void call?.then((open) => open?.size?.(message.columns, message.rows));
    else if (message.op === 'end') this.#end(id);
    else if (call === undefined)
      this.#open.set(
        id,
        this.#begin(id, message.path).catch((error: unknown) => this.#finish(id, errorMessage(error))),
      );
  }

  close(): void {
    for (const id of this.#open.keys()) this.#end(id);
  }

  #end(id: number): void {
    void this.#open.get(id)?.then((open) => open?.end());
    this.#open.delete(id);
  }

  #finish(id: number, text: string): undefined {
    if (this.#open.delete(id)) void this.#caller.send({ id, kind: 'end', text });
  }

  async #begin(id: number, path: string): Promise<Call> {
    if (this.#open.size >= STREAMS_MAX) throw new Error(`at most ${STREAMS_MAX} commands can run at a time`);
    const { lab, kubelab, feed } = this.#tutor;
    const { pathname, searchParams: query } = new URL(path, 'http://tutor');
    switch (pathname) {
      case '/lesson/view':
        return { end: feed.subscribe((text) => void this.#caller.send({ id, kind: 'data', text })) };
      case '/lesson/kubelab': {
        const words = allowedCommand(query.getAll('word'), lab.plan.name);
        const trusted = query.get('trust');
        if (trusted !== null && this.#caller.mayConsent) addTrusted(trusted, lab.plan.driver);
        // Only the dashboard's buttons set the `quiet` parameter.
        if (query.has('quiet') && words[0] === 'learn') {
          void this.#press(id, words);
          return { end: () => undefined };
        }
        const child = this.#follow(id, start([...kubelab, ...words]));
        child.stdin.end();
        // The whole process group is signaled, because `logs` starts a child process.
        return { end: () => void (isInterruptible(words) && signalGroup(child, 'SIGTERM')) };
      }
      case '/lesson/shell': {
        const line = query.get('line') || 'exec bash';
        const words = await machineOf(lab, query).kitCommand('enter.sh', [
          'env',
          'KUBELAB_LESSON=1',
          'bash',
          '-c',
          line,
        ]);
        const child = this.#follow(id, start(words));
        return { input: (text) => this.#write(child, text), end: () => signalGroup(child, 'SIGHUP') };
      }
      case '/lesson/terminal':
        return this.#terminal(id, machineOf(lab, query), query.get('line') ?? '');
      default:
        throw new Error(`unknown request path ${pathname}`);
    }
  }

  /** Runs the action of a dashboard button. The action runs to completion even if the caller disconnects. */
  async #press(id: number, words: readonly string[]): Promise<void> {
    const tell = (text: string) =>
      void (this.#open.has(id) && this.#caller.send({ id, kind: 'error', text }));
    try {
      const isDone = await this.#tutor.press(
        { button: words.at(-1) ?? '', skips: words.includes('--skip=true') },
        tell,
      );
      this.#finish(id, isDone ? '' : '1');
    } catch (error) {
      const hint = error instanceof UsageError && error.hint !== undefined ? `\nHint: ${error.hint}` : '';
      this.#finish(id, `Error: ${errorMessage(error)}${hint}\n`);
    }
  }

  async #terminal(id: number, machine: Machine, line: string): Promise<Call> {
    const name = randomBytes(8).toString('hex');
    const child = this.#follow(id, start(await machine.kitCommand('terminal.sh', [name, 'open', line])));
    const order = (...words: string[]) =>
      machine
        .kitCommand('terminal.sh', [name, ...words])
        // A failed resize is cosmetic, and the script also fails if the terminal has already ended.
        .then(tryRun, harmless('the terminal has ended if its node is down'));
    let sizing: Promise<unknown> = Promise.resolve();
    let wanted: readonly string[] = [];
    return {
      input: (text) => this.#write(child, text),
      size(columns, rows) {
        // Resizing a window sends many size updates, so only the latest is applied.
        const size = (wanted = [String(columns), String(rows)]);
        sizing = sizing.then(() => (size === wanted ? order('size', ...size) : undefined));
      },
      end: () => void order('end').then(() => child.stdin.end()),
    };
  }

  /** Writes the text to the child's stdin. An empty string closes stdin. */
  #write({ stdin }: ChildProcessWithoutNullStreams, text: string): void {
    if (text === '') stdin.end();
    else stdin.write(text, this.#caller.encoding);
  }

  /** Sends the process's output and exit status to the caller. */
  #follow(id: number, child: ChildProcessWithoutNullStreams): ChildProcessWithoutNullStreams {
    const pass = async (output: Readable, kind: 'data' | 'error') => {
      for await (const text of output.setEncoding(this.#caller.encoding) as AsyncIterable<string>)
        if (this.#open.has(id)) await this.#caller.send({ id, kind, text });
    };
    Promise.all([ended(child), pass(child.stdout, 'data'), pass(child.stderr, 'error')]).then(
      ([code]) => this.#finish(id, code === 0 ? '' : String(code)),
      (error: unknown) => this.#finish(id, errorMessage(error)),
    );
    return child;
  }
}

function machineOf(lab: OpenLab, query: URLSearchParams): Machine {
  const node = query.get('node') ?? LESSON_NODES[0];
  if (!LESSON_NODES.some((name) => name === node))
    throw new Error(`unknown node: the machines of a lesson are ${LESSON_NODES.join(' and ')}`);
  return new Machine(lab, node);
}

function signalGroup(
  { pid, exitCode, signalCode }: ChildProcessWithoutNullStreams,
  signal: NodeJS.Signals,
): void {
  if (pid !== undefined && exitCode === null && signalCode === null) process.kill(-pid, signal);
}
