import { spawn } from 'node:child_process';
import { constants } from 'node:os';
import { isatty } from 'node:tty';
import { type OpenLab, openLab } from '@kubelab/lab';
import { findProgram } from '@kubelab/lab/processes';
import { adminKubeconfig } from '../cluster/clients.ts';
import { type Command, defineCommand, toggle } from '../command.ts';
import { cachedRelease, downloadHint } from '../kubectl/cache.ts';
import { provideKubectl } from '../kubectl/provide.ts';
import type { ToolName } from '../kubectl/releases.ts';
import { splitArguments } from '../kubectl/words.ts';

export const kubectl = clientCommand(
  'kubectl',
  "Runs kubectl against the lab. If none is installed, it offers to download it, or else uses the one in the lab's image.",
  provideKubectl,
);

export const helm = clientCommand(
  'helm',
  'Runs Helm against the lab. If none is installed, it offers to download it.',
  async (_lab, mayFetch) => {
    const path = await cachedRelease('helm', mayFetch ? 'yes' : 'ask');
    if (path === undefined)
      throw new Error(`helm is not installed: ${downloadHint('helm', 'run "kubelab helm --yes …"')}`);
    return path;
  },
);

/** Defines a command that runs a client with the lab's kubeconfig. `provide` is called to obtain the client if it is not installed. */
function clientCommand(
  name: ToolName,
  summary: string,
  provide: (lab: OpenLab, mayFetch: boolean) => Promise<string>,
): Command {
  // The name of an environment variable that prevents an endless loop if the installed client is a wrapper that calls this command again.
  // This command sets the variable to the client's path when it runs the client.
  const called = `KUBELAB_${name.toUpperCase()}_CALLED`;
  const command = defineCommand({
    usage: `${name} [--name <lab>] [--yes] [--] <${name} arguments>`,
    summary,
    flags: {
      yes: toggle(`download the matching ${name} without asking if none is installed`),
    },
    // Any number of arguments is allowed, because `splitArguments` passes them all on to the client.
    words: [0, Infinity],
    async run({ flags, rest }) {
      const lab = await openLab(flags.name);
      const kubeconfig = adminKubeconfig(lab);
      const installed = await findProgram(name);
      const isUsable = installed !== undefined && installed !== process.env[called];
      const path = isUsable ? installed : await provide(lab, flags.yes);
      return runInstead(path, rest, { KUBECONFIG: kubeconfig, [called]: installed });
    },
  });
  return {
    ...command,
    run(argv) {
      const { own, theirs } = splitArguments(argv);
      return command.run([...own, '--', ...theirs]);
    },
  };
}

/** Runs a program in place of this process: it inherits the terminal, receives the signals, and sets the exit code. */
function runInstead(path: string, args: readonly string[], env: NodeJS.ProcessEnv): Promise<number> {
  return new Promise((resolve, reject) => {
    // The handlers are installed first. Otherwise a signal just after the spawn would kill this process and orphan the child.
    for (const signal of ['SIGTERM', 'SIGHUP'] as const) process.on(signal, () => child.kill(signal));
    // The terminal sends these signals directly to the child process, so they are not forwarded.
    for (const signal of ['SIGINT', 'SIGQUIT'] as const)
      process.on(signal, () => isatty(0) || child.kill(signal));
    const child = spawn(path, args, { stdio: 'inherit', env: { ...process.env, ...env } });
    child.once('error', (error) => reject(new Error(`cannot start ${path}: ${error.message}`)));
    child.once('exit', (code, signal) =>
      resolve(signal === null ? (code ?? 1) : 128 + constants.signals[signal]),
    );
  });
}
