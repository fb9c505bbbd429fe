/** The commands of `kubelab minikube` that act on nodes and their images. */
import { resolve } from 'node:path';
import { UsageError } from '@kubelab/component-base';
import type { OpenLab } from '@kubelab/lab';
import { describeLab, membersOf } from '@kubelab/lab/plan';
import { runHere } from '@kubelab/lab/processes';
import type { Command } from '../command.ts';
import { toHostEngine, toNodeEngine } from '../core/docker-env.ts';
import { nameFlag } from '../core/text.ts';
import { nodeAddresses } from '../minikube/addresses.ts';
import type { Handlers, Input } from '../minikube/core/handlers.ts';
import { serveRelay, shellLines, startRelay } from '../minikube/docker-env.ts';
import { startProfile } from '../minikube/lifecycle.ts';
import { nodeOf, openProfile, openRunning, profileFlag } from '../minikube/profiles.ts';
import { tell, terminalReporter, warn } from '../terminal.ts';
import { docker } from './docker.ts';
import { load } from './load.ts';
import { logs } from './logs.ts';
import { removeNode } from './remove.ts';
import { cp } from './shell.ts';
import { start, stop } from './start-stop.ts';

/** Courses use sudo on a node. The shell already runs as root, and the node may not have that program. */
const SHELL = `
sudo() { while [[ $1 == -[isEH] || $1 == --login ]]; do shift; done; env "\${@:-bash}"; }
export -f sudo
cd && exec bash "$@"`;

/** `node delete` gives pods one second to exit, as minikube does, and then waits this long for the kubelet. */
const DRAIN_MS = 5000;

type Names = 'ssh' | 'cp' | 'mount' | 'logs' | 'docker-env' | `image ${'load' | 'build' | 'ls' | 'list'}`;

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

  async mount({ profile, words: [text] }) {
    await openWithContainers(profile);
    if (!text) throw new UsageError('the folder is missing', 'use HOST_PATH:NODE_PATH');
    await startProfile(profile, { 'mount-string': text }, terminalReporter(), { keepsStopped: true });
    tell(`Mounted ${text}. The mount is permanent, so this command does not have to keep running.`);
  },

  async logs({ profile, flags }) {
    const lab = await openProfile(profile);
    return logs.run([
      '--name',
      lab.plan.name,
      nodeOf(lab, flags.node).name,
      `--follow=${flags.follow === true}`,
    ]);
  },

  async 'docker-env'({ profile, flags }) {
    if (flags.unset === true)
      return void process.stdout.write(shellLines(toHostEngine(process.env), flags.shell));
    // Opening a lab may change DOCKER_HOST.
    const env = { ...process.env };
    const lab = await openRunning(profile);
    if (flags.serve === true) return serveRelay(lab);
    if (membersOf(lab.plan, 'node').length > 1)
      warn(
        `Only the node ${nodeOf(lab).name} gets the images that you build. For all nodes, use "minikube image build".`,
      );

    process.stdout.write(shellLines(toNodeEngine(env, await startRelay(lab), profile), flags.shell));
    if (flags.shell !== 'none')
      tell(`# To use these variables, run: eval $(minikube docker-env${profileFlag(profile)})`);
  },

  async 'image load'({ profile, words }) {
    return load.run(['--name', (await openRunning(profile)).plan.name, ...words]);
  },

  async 'image build'({ profile, flags: { tag, file }, words: [context = ''] }) {
    if (!tag) throw new UsageError('the image needs a name', 'add --tag NAME');
    const { plan } = await openRunning(profile);
    const dockerfile = file === undefined ? [] : ['--file', resolve(context, file)];
    const code = await runHere(['docker', 'build', '--tag', tag, ...dockerfile, '--', context]);
    return code === 0 ? load.run(['--name', plan.name, tag]) : code;
  },

  'image ls': listImages,
  'image list': listImages,

  async 'node add'({ profile }) {
    const nodes = membersOf((await openRunning(profile)).plan, 'node').length + 1;
    const { lab } = await startProfile(profile, { nodes }, terminalReporter(), { keepsStopped: true });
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

async function listImages({ profile }: Input): Promise<number> {
  const lab = await openRunning(profile);
  return docker.run([
    '--name',
    lab.plan.name,
    nodeOf(lab).name,
    '--',
    'images',
    '--format={{.Repository}}:{{.Tag}}',
  ]);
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
