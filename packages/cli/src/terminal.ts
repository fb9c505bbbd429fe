/** Terminal interaction for commands: messages, prompts and progress output. */
import { realpathSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { createInterface } from 'node:readline/promises';
import { isatty } from 'node:tty';
import { attempt, harmless } from '@kubelab/component-base/errors';
import { shellQuote } from '@kubelab/component-base/shell-quote';
import type { LabPlan } from '@kubelab/lab/plan';
import { KUBELAB, mountedProject } from '@kubelab/lab/self';
import { COMPOSE_KUBELAB, commandsFor } from '@kubelab/ui-common/commands';
import { nameFlag } from './core/text.ts';
import type { Reporter, Step } from './reporter.ts';

/** 128 plus the number of SIGINT, as shells report it. */
const INTERRUPTED = 130;

/**
 * Returns the command that starts kubelab from the current folder. `./kubelab` only works inside the
 * checkout.
 */
export function kubelabHere(): string {
  if (mountedProject() !== undefined) return isComposeShell() ? 'kubelab' : COMPOSE_KUBELAB;

  // Find the launcher in the checkout's root. The running script, bundled or not, is three folders below it.
  const launcher = attempt(() => realpathSync(resolve(dirname(process.argv[1] ?? ''), '../../..', KUBELAB)));
  // Only the spelling of commands in hints depends on these paths.
  const isElsewhere = KUBELAB.startsWith('./') && attempt(() => realpathSync(KUBELAB)) !== launcher;
  return isElsewhere && launcher !== undefined ? shellQuote(launcher) : KUBELAB;
}

/**
 * Rewrites the commands in a message to match how kubelab was started: `./kubelab up` in a checkout,
 * `npx kubelab up` under npx.
 */
export function asCalled(message: string): string {
  // Leave the message unchanged in a lesson's terminal inside the lab, where this variable is set.
  if (process.env.KUBELAB_WITHIN_LESSON !== undefined) return message;
  if (mountedProject() !== undefined) return forCompose(message);
  return message.replaceAll(/"kubelab (?=[a-z])/g, () => `"${kubelabHere()} `);
}

/**
 * In Compose's tool containers, rewrites the quoted commands and the paths in a message for the user's
 * terminal.
 */
export function forCompose(message: string): string {
  const project = mountedProject();
  if (project === undefined) return message;
  return message
    .replaceAll(/`([^`]+)`|(?<=")(?:kubelab|kubectl) [a-z<-][^"`]*/g, (quoted, span?: string) =>
      span === undefined ? commandInCompose(quoted) : `\`${commandInCompose(span)}\``,
    )
    .replaceAll(new RegExp(`(?<![\\w./-])${project}/`, 'g'), '');
}

/** In Compose's tool containers, rewrites a command line for the user's terminal. */
export function commandInCompose(command: string): string {
  if (mountedProject() === undefined) return command;
  const outside = commandsFor({ lab: 'lab', launcher: COMPOSE_KUBELAB }, command);
  return isComposeShell()
    ? outside.replaceAll(/docker compose run --rm (-T )?(?=kubelab |kubectl )/g, '')
    : outside;
}

const isComposeShell = () => process.env.KUBELAB_COMPOSE_SHELL !== undefined;

/** Prints a message on stdout. */
export function tell(line: string): void {
  process.stdout.write(asCalled(`${line}\n`));
}

/** Prints a message on stderr. */
export function warn(line: string): void {
  process.stderr.write(asCalled(`${line}\n`));
}

/** Resolves with the trimmed answer. Rejects if the user presses Ctrl+C or Ctrl+D. */
export async function ask(question: string, output: NodeJS.WriteStream): Promise<string> {
  using lines = createInterface({ input: process.stdin, output });
  return (await lines.question(question)).trim();
}

/** Reports whether there is a user who sees a question and can answer it. */
export function hasTerminal(): boolean {
  return isatty(0) && isatty(2);
}

/**
 * Throws unless the user agrees to a loss of data. Without a terminal, the error ends with `withoutAsking`.
 */
export async function confirmLoss(warning: string, question: string, withoutAsking = ''): Promise<void> {
  if (!hasTerminal()) throw new Error(`${warning} ${withoutAsking}`);

  warn(`Warning: ${warning}`);
  if (
    !/^y(es)?$/i.test(
      (await ask(`${question} [y/N] `, process.stderr).catch(harmless('no answer means no'))) ?? '',
    )
  )
    throw new Error('canceled');
}

/** Until the returned object is disposed, Ctrl+C prints the `unfinished` message and exits. */
export function exitOnInterrupt(unfinished: string): Disposable {
  const exit = () => {
    warn(`\ninterrupted: ${unfinished}`);
    process.exit(INTERRUPTED);
  };
  process.once('SIGINT', exit);
  return { [Symbol.dispose]: () => void process.removeListener('SIGINT', exit) };
}

/**
 * Shows progress on `out`, and warnings on stderr. `unfinished` builds the message to print if the user
 * interrupts the lab's startup.
 */
export function terminalReporter(
  out: NodeJS.WriteStream = process.stdout,
  unfinished = partlyStarted,
): Reporter {
  return {
    info: (line) => void out.write(asCalled(`${line}\n`)),
    warn,
    out,
    ask: isatty(0) ? (question) => ask(question, out) : undefined,
    async runSteps(steps, plan) {
      const list = await taskList(steps, out);
      using _handler = exitOnInterrupt(unfinished(plan));
      await list.run();
    },
  };
}

function partlyStarted(plan: LabPlan): string {
  const flag = nameFlag(plan);
  return `the lab is partly started; run "kubelab up${flag}" to finish, or "kubelab down${flag}" to delete it`;
}

async function taskList(steps: readonly Step[], out: NodeJS.WriteStream) {
  const { Listr, ListrLogger, ProcessOutput } = await import('listr2');
  // listr2 draws the list on stdout by default, so any other stream needs its own logger.
  const rendererOptions =
    out === process.stdout ? {} : { logger: new ListrLogger({ processOutput: new ProcessOutput(out, out) }) };
  return new Listr(
    steps.map((step) => ({
      title: step.title,
      skip: step.isSkipped === true,
      async task(_: unknown, task: { output: string; skip(reason: string): void }) {
        await step.run((line) => (task.output = line), task.skip.bind(task));
      },
    })),
    { renderer: process.stdout.isTTY && out.isTTY ? 'default' : 'simple', rendererOptions },
  );
}
