/** The commands of `kubelab minikube` that act on nodes. */
import { text as readText } from 'node:stream/consumers';
import { UsageError } from '@kubelab/component-base';
import type { OpenLab } from '@kubelab/lab';
import { describeLab, membersOf } from '@kubelab/lab/plan';
import { outputOf, runHere } from '@kubelab/lab/processes';
import type { Command } from '../command.ts';
import { toHostEngine, toNodeEngine } from '../core/docker-env.ts';
import { nameFlag } from '../core/text.ts';
import { nodeAddresses } from '../minikube/addresses.ts';
import type { Handlers, Input } from '../minikube/core/handlers.ts';
import { formatOf } from '../minikube/core/output.ts';
import { serveRelay, shellLines, startRelay } from '../minikube/docker-env.ts';
import { startProfile } from '../minikube/lifecycle.ts';
import { nodeOf, openProfile, openRunning, profileFlag } from '../minikube/profiles.ts';
import { serialize } from '../minikube/serialize.ts';
import { tell } from '../terminal.ts';
import { writeUserFile } from '../write-user-file.ts';
import { logs } from './logs.ts';
import { removeNode } from './remove.ts';
import { cp } from './shell.ts';
import { start, stop } from './start-stop.ts';

/** Courses use sudo on a node. The shell already runs as root, and the node may not have that program. */
const SHELL = `
sudo() { while [[ $1 == -[isEH] || $1 == --login ]]; do shift; done; env "\${@:-bash}"; }
export -f sudo
cd && exec bash "$@"`;

/**
 * `node delete` gives pods one second to exit, as minikube does, and then waits this long for the kubelet.
 */
const DRAIN_MS = 5000;

type Names = 'ssh' | 'cp' | 'mount' | 'logs' | 'docker-env';

export const NODE_HANDLERS: Handlers<Names | `node ${'add' | 'list' | 'start' | 'stop' | 'delete'}`> = {
  async ssh({ profile, flags, words }) {
    const lab = await openWithContainers(profile);
    // Like ssh, join the words into one line for the node's shell.
    const command = ['bash', '-c', SHELL, 'bash', ...(words.length === 0 ? [] : ['-c', words.join(' ')])];
    return runHere(await lab.driver.shellCommand(lab, nodeOf(lab, flags.node), command, { isHere: true }));
  },

  async cp({ profile, words: [source = '', target = ''] }) {
    const lab = await openRunning(profile);
    const hasNode = [source, target].some((word) => /^[^/]+:/.test(word));
    return cp.run(['--name', lab.plan.name, source, hasNode ? target : `${nodeOf(lab).name}:${target}`]);
  },

  async mount({ profile, flags, words: [text], report }) {
    if (flags.kill === true)
      return tell('There is no mount process. Mounts stay until you delete the cluster.');
    await openWithContainers(profile);
    if (!text) throw new UsageError('the folder is missing', 'use HOST_PATH:NODE_PATH');
    await startProfile(profile, { 'mount-string': text }, report, { keepsStopped: true });
    tell(`Mounted ${text}. The mount is permanent, so this command does not have to keep running.`);
  },

  async logs({ profile, flags }) {
    const lab = await openProfile(profile);
    // Up to version 0.6, -n selected the node, so a value that is not a number is still a node name.
    const length = /^\d+$/.test(flags.length ?? '') ? Number(flags.length) : undefined;
    const node = nodeOf(lab, flags.node ?? (length === undefined ? flags.length : undefined));
    if (flags.follow === true && flags.file)
      throw new UsageError('--follow cannot be used with --file', 'redirect the output instead');
    if (flags.follow === true || (!flags.file && !length))
      return logs.run(['--name', lab.plan.name, node.name, `--follow=${flags.follow === true}`]);

    const log = await readText(outputOf(await lab.driver.logCommand(lab, node, false)));
    const lines = log
      .split(/^/m)
      .slice(length ? -length : 0)
      .join('');
    if (!flags.file) return void process.stdout.write(lines);

    // The file is meant for a bug report.
    const { labCleaner } = await import('../record/lab-cleaner.ts');
    return writeUserFile(flags.file, (await labCleaner(lab)).cleaner.cleanLog(lines));
  },

  async 'docker-env'({ profile, flags }) {
    const format = formatOf(flags.output, ['text', 'json', 'yaml']);
    const shell = flags.output ? 'none' : flags.shell;
    const print = async (variables: Readonly<Record<string, string | undefined>>) =>
      void process.stdout.write(
        format === 'text' ? shellLines(variables, shell) : await serialize(variables, format),
      );
    if (flags.unset === true) return print(toHostEngine(process.env));

    // Opening a lab may change DOCKER_HOST.
    const env = { ...process.env };
    const lab = await openRunning(profile);
    if (flags.serve === true) return serveRelay(lab);
    if (membersOf(lab.plan, 'node').length > 1)
      throw new UsageError(
        'docker-env does not work with several nodes, because only one of them would get your images',
        'use "minikube image build" or "minikube image load"',
      );

    await print(toNodeEngine(env, await startRelay(lab), profile));
    if (shell !== 'none')
      tell(`# To use these variables, run: eval $(minikube docker-env${profileFlag(profile)})`);
  },

  async 'node add'({ profile, report }) {
    const nodes = membersOf((await openRunning(profile)).plan, 'node').length + 1;
    const { lab } = await startProfile(profile, { nodes }, report, { keepsStopped: true });
    tell(`Added ${membersOf(lab.plan, 'node').at(-1)?.name} to the cluster "${profile}"`);
  },

  async 'node list'({ profile }) {
    for (const [name, host] of await nodeAddresses(await openRunning(profile))) tell(`${name}\t${host}`);
  },

  'node start': onNode(start),
  'node stop': onNode(stop),

  async 'node delete'(input) {
    const { plan, node } = await namedNode(input);
    const command = `kubelab remove ${node}${nameFlag(plan)} --delete-data --force`;
    const dataHint = `run "${command}" to delete these claims and volumes along with the node`;
    const options = { force: false, timeout: DRAIN_MS, 'delete-data': false, isLikeMinikube: true, dataHint };
    await removeNode(plan.name, node, options);
  },
};

async function openWithContainers(profile: string): Promise<OpenLab> {
  const lab = await openRunning(profile);
  if (describeLab(lab.plan).hasContainers) return lab;
  throw new UsageError(
    'a hollow node has no file system or shell',
    'create a cluster with "--driver docker"',
  );
}

async function namedNode({ profile, words: [node] }: Input) {
  const lab = await openRunning(profile);
  if (!node) throw new UsageError('the name of the node is empty');
  return { plan: lab.plan, node: nodeOf(lab, node).name };
}

function onNode(command: Command) {
  return async (input: Input) => {
    const { plan, node } = await namedNode(input);
    return command.run(['--name', plan.name, node]);
  };
}
