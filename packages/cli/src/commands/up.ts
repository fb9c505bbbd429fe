import { apiAddress, describeLab } from '@kubelab/lab/plan';
import { COMMON, type CommandInput, defineCommand } from '../command.ts';
import { mergeIntoKubeconfig } from '../kubeconfig/merge-kubeconfig.ts';
import { upLab, type UpOptions } from '../operations/up.ts';
import { tell, terminalReporter, warn } from '../terminal.ts';
import { readConfigFile } from '../up/config-file.ts';
import { UP_FLAGS } from '../up/flags.ts';
import { withStartHint } from '../up/rejected-config.ts';
import { printStarted } from './next-steps.ts';

const UP = {
  usage: 'up [flags]',
  summary:
    'Starts a lab and waits until it is ready. If the lab already exists, adds any missing nodes and components.',
  flags: UP_FLAGS,
  commonFlags: ['name', 'nodes', 'driver', 'light', 'like', 'config', 'merge-kubeconfig', 'yes'] as const,
  async run({ flags }: CommandInput<typeof UP_FLAGS>, options: Partial<UpOptions> = {}) {
    const labName = (inFile: string | undefined) =>
      flags.name === COMMON.name.default ? (inFile ?? flags.name) : flags.name;
    const file = await readConfigFile(flags.config).catch(async (error: unknown) => {
      throw await withStartHint(error, flags.config ?? '', labName);
    });
    const config = { ...file, notices: file.notices.map((notice) => `${flags.config}: ${notice}`) };
    const name = labName(config.name);
    const started = await upLab({ ...options, name, settings: flags, config }, terminalReporter());
    const { plan } = started.lab;
    if (describeLab(plan).getsNodeTools) {
      const { installOnNodes, SHELL_TOOLS } = await import('../kubectl/on-nodes.ts');
      const problems = await installOnNodes(started.lab, SHELL_TOOLS, { consent: flags.yes ? 'yes' : 'ask' });
      for (const problem of problems) warn(`warning: ${problem}`);
    }
    await printStarted(started, { isMerged: flags['merge-kubeconfig'] });
    if (plan.listen !== undefined && plan.listen.address !== '127.0.0.1') {
      const port = apiAddress(plan).split(':').at(-1);
      const places = plan.listen.names.map((name) => `${name}:${port}`).join(', ');
      tell(`The API is listening on ${places}: anyone who can reach it can try to log in.`);
      tell(
        'Run "kubelab token create" to let other machines join, or "kubelab up --listen 127.0.0.1" to turn remote access off.',
      );
    }
    if (!flags['merge-kubeconfig']) return;

    const context = await mergeIntoKubeconfig(started.lab);
    if (context !== (plan.context ?? context))
      warn(`warning: your kubeconfig already uses the name "${plan.context}" for another cluster`);
    tell(`Switched to context "${context}"`);
  },
};

export const up = defineCommand(UP);

const FOR_TESTS = {
  isForTests: true,
  insteadOfHollow: "pass { driver: 'hollow' } to createLab for nodes that only simulate pods",
};

/** The library's `up`. Its labs run side by side, so they do not compete for the host's ports. */
export const upForTests = defineCommand({ ...UP, run: (input) => UP.run(input, FOR_TESTS) });
