import { spawn } from 'node:child_process';
import { isatty } from 'node:tty';
import { convertProcessSignalToExitCode } from 'node:util';
import { pathExists } from '@kubelab/component-base/path-exists';
import { type OpenLab, openLab } from '@kubelab/lab';
import { findProgram } from '@kubelab/lab/processes';
import { type Command, defineCommand, toggle } from '../command.ts';
import { repairLabKubeconfig } from '../kubeconfig/merge-kubeconfig.ts';
import { requireDefaultLab } from '../kubeconfig/selected-lab.ts';
import { cachedRelease, downloadHint } from '../kubectl/cache.ts';
import { provideKubectl } from '../kubectl/provide.ts';
import { mayDelete, splitArguments } from '../kubectl/words.ts';
import { warn } from '../terminal.ts';

export const kubectl = clientCommand(
  'kubectl',
  "Runs kubectl against the lab. If none is installed, it offers to download it, or else uses the one in the lab's image.",
);

export const helm = clientCommand(
  'helm',
  'Runs Helm against the lab. If none is installed, it offers to download it.',
);

type Client = 'kubectl' | 'helm';

/** Each function obtains a client that is not installed, and returns its path. */
const PROVIDERS: Readonly<Record<Client, (lab: OpenLab, mayFetch: boolean) => Promise<string>>> = {
  kubectl: provideKubectl,
  async helm(_lab, mayFetch) {
    const path = await cachedRelease('helm', mayFetch ? 'yes' : 'ask');
    if (path === undefined)
      throw new Error(`helm is not installed: ${downloadHint('helm', 'run "kubelab helm --yes …"')}`);
    return path;
  },
};

/** Defines a command that runs a client with the lab's kubeconfig. */
function clientCommand(name: Client, summary: string): Command {
  const command = defineCommand({
    usage: `${name} [--name <lab>] [--yes] [--] <${name} arguments>`,
    summary,
    flags: {
      yes: toggle(`download the matching ${name} without asking if none is installed`),
    },
    // Any number of arguments is allowed, because `splitArguments` passes them all on to the client.
    words: [0, Infinity],
    async run({ flags, rest, isNamed }) {
      if (!isNamed && mayDelete(name, rest)) await requireDefaultLab();
      return runWithLabKubeconfig(name, await openLab(flags.name), rest, flags.yes);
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

export async function runWithLabKubeconfig(
  name: Client,
  lab: OpenLab,
  args: readonly string[],
  mayFetch = false,
): Promise<number> {
  const { kubeconfig } = lab.folder;
  // The file may be incomplete between two "kubectl config" commands.
  if (args[0] !== 'config' || !pathExists(kubeconfig)) await repairLabKubeconfig(lab, warn);
  return runClient(name, lab, args, { kubeconfig, mayFetch });
}

/** Runs a client, by default with the user's kubeconfig. */
export async function runClient(
  name: Client,
  lab: OpenLab,
  args: readonly string[],
  { kubeconfig = process.env.KUBECONFIG, mayFetch = false } = {},
): Promise<number> {
  // The name of an environment variable that prevents an endless loop if the installed client is a wrapper
  // that calls this command again. This command sets the variable to the client's path when it runs the
  // client.
  const called = `KUBELAB_${name.toUpperCase()}_CALLED`;
  const installed = await findProgram(name);
  const isUsable = installed !== undefined && installed !== process.env[called];
  const path = isUsable ? installed : await PROVIDERS[name](lab, mayFetch);
  return runInstead(path, args, { KUBECONFIG: kubeconfig, [called]: installed });
}

/**
 * Runs a program in place of this process: it inherits the terminal, receives the signals, and sets the exit
 * code.
 */
function runInstead(path: string, args: readonly string[], env: NodeJS.ProcessEnv): Promise<number> {
  return new Promise((resolve, reject) => {
    // The handlers are installed first. Otherwise a signal just after the spawn would kill this process and
    // orphan the child.
    for (const signal of ['SIGTERM', 'SIGHUP'] as const) process.on(signal, () => child.kill(signal));
    // The terminal sends these signals directly to the child process, so they are not forwarded.
    for (const signal of ['SIGINT', 'SIGQUIT'] as const)
      process.on(signal, () => isatty(0) || child.kill(signal));
    const child = spawn(path, args, { stdio: 'inherit', env: { ...process.env, ...env } });
    child.once('error', (error) => reject(new Error(`cannot start ${path}: ${error.message}`)));
    child.once('exit', (code, signal) =>
      resolve(signal === null ? (code ?? 1) : convertProcessSignalToExitCode(signal)),
    );
  });
}
