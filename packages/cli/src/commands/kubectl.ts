import { spawn } from 'node:child_process';
import { constants } from 'node:os';
import { isatty } from 'node:tty';
import { openLab } from '@kubelab/lab';
import { findProgram } from '@kubelab/lab/processes';
import { adminKubeconfig } from '../cluster/clients.ts';
import { provideKubectl } from '../kubectl/provide.ts';
import { divideWords } from '../kubectl/words.ts';
import { type Command, defineCommand, toggle } from './command.ts';

/** Names the machine's kubectl while it runs. That may be a script which calls this command, and must not be called by it again. */
const CALLED = 'KUBELAB_KUBECTL_CALLED';

const command = defineCommand({
  usage: 'kubectl [--name <lab>] [--yes] [--] <kubectl arguments>',
  summary:
    "Runs kubectl against the lab. If none is installed, it offers to download it, or else uses the one in the lab's image.",
  flags: {
    yes: toggle('download the matching kubectl without asking if none is installed'),
  },
  // `divideWords` passes them all on to kubectl.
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
    const { own, theirs } = divideWords(argv);
    return command.run([...own, '--', ...theirs]);
  },
};

/** Runs a program as if it were this process: it has the terminal, gets the signals, and decides the exit code. */
function runInstead(path: string, args: readonly string[], env: NodeJS.ProcessEnv): Promise<number> {
  return new Promise((resolve, reject) => {
    // The handlers come first, because a signal between the program's start and them would end only this process.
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
