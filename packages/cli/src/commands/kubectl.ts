import { spawn } from 'node:child_process';
import { constants } from 'node:os';
import { isatty } from 'node:tty';
import { openLab } from '@kubelab/lab';
import { findProgram } from '@kubelab/lab/processes';
import { adminKubeconfig } from '../cluster/clients.ts';
import { provideKubectl } from '../kubectl/provide.ts';
import { splitArguments } from '../kubectl/words.ts';
import { type Command, defineCommand, toggle } from './command.ts';

/** Set to the path of the installed kubectl while that runs. If it is a wrapper around this command, this prevents an endless loop. */
const CALLED = 'KUBELAB_KUBECTL_CALLED';

const command = defineCommand({
  usage: 'kubectl [--name <lab>] [--yes] [--] <kubectl arguments>',
  summary:
    "Runs kubectl against the lab. If none is installed, it offers to download it, or else uses the one in the lab's image.",
  flags: {
    yes: toggle('download the matching kubectl without asking if none is installed'),
  },
  // `splitArguments` passes them all on to kubectl.
  words: [0, Infinity],
  async run({ flags, rest }) {
    const lab = await openLab(flags.name);
    const kubeconfig = adminKubeconfig(lab);
    const installed = await findProgram('kubectl');
    const isUsable = installed !== undefined && installed !== process.env[CALLED];
    const path = isUsable ? installed : await provideKubectl(lab, flags.yes);
    return runInstead(path, rest, { KUBECONFIG: kubeconfig, [CALLED]: installed });
  },
});

export const kubectl: Command = {
  ...command,
  run(argv) {
    const { own, theirs } = splitArguments(argv);
    return command.run([...own, '--', ...theirs]);
  },
};

/** Runs a program in place of this process: it inherits the terminal, receives the signals, and sets the exit code. */
function runInstead(path: string, args: readonly string[], env: NodeJS.ProcessEnv): Promise<number> {
  return new Promise((resolve, reject) => {
    // The handlers are installed first. Otherwise a signal just after the spawn would kill this process and orphan the child.
    for (const signal of ['SIGTERM', 'SIGHUP'] as const) process.on(signal, () => child.kill(signal));
    // A terminal sends these to the program itself.
    for (const signal of ['SIGINT', 'SIGQUIT'] as const)
      process.on(signal, () => isatty(0) || child.kill(signal));
    const child = spawn(path, args, { stdio: 'inherit', env: { ...process.env, ...env } });
    child.once('error', (error) => reject(new Error(`cannot start ${path}: ${error.message}`)));
    child.once('exit', (code, signal) =>
      resolve(signal === null ? (code ?? 1) : 128 + constants.signals[signal]),
    );
  });
}
