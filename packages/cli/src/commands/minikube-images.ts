/** The commands of `kubelab minikube` that act on the nodes' images. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { resolve } from 'node:path';
import { errorMessage, UsageError } from '@kubelab/component-base';
import type { OpenLab } from '@kubelab/lab';
import { ImageStore, normalizeImage } from '@kubelab/lab/images';
import { describeLab, type MemberPlan, membersOf } from '@kubelab/lab/plan';
import { CommandError, run, runHere, tryRun } from '@kubelab/lab/processes';
import type { CommandName, FlagsOf } from '../minikube/core/commands.ts';
import type { Handlers } from '../minikube/core/handlers.ts';
import { DOCKER_IMAGES, imageText, parseImages } from '../minikube/core/image-list.ts';
import { formatOf } from '../minikube/core/output.ts';
import { nodeOf, openRunning } from '../minikube/profiles.ts';
import { serialize } from '../minikube/serialize.ts';
import { tell, warn } from '../terminal.ts';
import { withNodeDocker } from './docker.ts';
import { load } from './load.ts';

export const IMAGE_HANDLERS: Handlers<Extract<CommandName, `${'image' | 'cache'} ${string}`>> = {
  'image load': ({ profile, flags, words }) => loadAll(profile, words, flags),
  'cache add': ({ profile, words }) => loadAll(profile, words, {}),
  'cache delete': () => tell('There is no separate cache. To remove an image, run "minikube image rm".'),
  'image pull': ({ profile, words }) => loadAll(profile, words, { pull: true }),

  async 'image build'({ profile, flags, words: [context = ''] }) {
    const { tag, file } = flags;
    if (!tag) throw new UsageError('the image needs a name', 'add --tag NAME');
    const variables = flags['build-env'] ?? [];
    const wrong = variables.find((each) => !/^\w+=/.test(each));
    if (wrong !== undefined) throw new UsageError(`invalid --build-env "${wrong}"`, 'use NAME=VALUE');

    const { plan } = await openRunning(profile);
    const options = [
      ...(file === undefined ? [] : ['--file', existsSync(context) ? resolve(context, file) : file]),
      ...(flags['build-opt'] ?? []).map((option) => `--${option}`),
    ];
    const build = ['env', ...variables, 'docker', 'build', '--tag', tag, ...options, '--', context];
    const code = (await runHere(build)) || (await load.run(['--name', plan.name, tag]));
    return code === 0 && flags.push === true ? runHere(['docker', 'push', '--', tag]) : code;
  },

  async 'image ls'({ profile, flags }) {
    const format = formatOf(flags.format, ['short', 'table', 'json', 'yaml'], 'format');
    const images = await listImages(await openRunning(profile));
    process.stdout.write(
      format === 'short' || format === 'table' ? imageText(images, format) : await serialize(images, format),
    );
  },

  async 'image rm'({ profile, words }) {
    const lab = await openRunning(profile);
    const nodes = describeLab(lab.plan).hasContainers ? await runningNodes(lab) : [];
    for (const image of words) {
      // Otherwise the nodes would fetch the loaded archive again.
      await new ImageStore(lab.folder.images).remove(image);
      // As in minikube, an image that is missing or in use is not an error.
      for (const node of nodes)
        await onNode(lab, node, ['rmi', '--', image]).catch((error: unknown) => {
          if (!/no such image|conflict/i.test(errorMessage(error))) throw error;
          warn(`warning: ${image} was not removed: ${errorMessage(error)}`);
        });
    }
  },

  async 'image tag'({ profile, words }) {
    await onAllNodes(await openRunning(profile), ['tag', '--', ...words]);
  },

  async 'image push'({ profile, words }) {
    const lab = await openRunning(profile);
    for (const image of words) await onNode(lab, nodeOf(lab), ['push', '--', image]);
  },

  async 'image save'({ profile, words: [image = '', path = ''] }) {
    const lab = await openRunning(profile);
    // Do not overwrite the file if the image is missing.
    await onNode(lab, nodeOf(lab), ['image', 'inspect', '--', image]);

    await using file = path === '-' ? undefined : await open(path, 'w', 0o600);
    return await withNodeDocker(
      lab,
      nodeOf(lab),
      ['save', '--', image],
      {},
      async ([command = '', ...args]) => {
        const child = spawn(command, args, { stdio: ['ignore', file?.fd ?? 'inherit', 'inherit'] });
        await once(child, 'exit');
        return child.exitCode ?? 1;
      },
    );
  },
};

/** Like minikube, takes each image from a file, from the host's engine, or else from its registry. */
async function loadAll(
  profile: string,
  words: readonly string[],
  flags: FlagsOf<'image load'>,
): Promise<void> {
  const lab = await openRunning(profile);
  const kept = flags.overwrite === false ? (await listImages(lab)).flatMap(({ repoTags }) => repoTags) : [];
  const isRemote = flags.pull === true || (flags.remote === true && flags.daemon !== true);
  const mayPull = (flags.daemon !== true || flags.remote === true) && describeLab(lab.plan).hasContainers;

  for (const word of words.filter((each) => !kept.includes(normalizeImage(each)))) {
    const isFile = /^(-$|[./])|\.(tar|tgz|gz)$/.test(word) || existsSync(word);
    // If the host has no engine, or its engine fails, the registry is the next source.
    const isOnHost = async () => (await tryRun(['docker', 'image', 'inspect', '--', word])) !== undefined;
    if (!isRemote && (isFile || !mayPull || (await isOnHost()))) {
      await load.run(['--name', lab.plan.name, word === '-' ? '/dev/stdin' : word]);
      continue;
    }

    await onAllNodes(lab, ['pull', '--', word]).catch((cause: unknown) => {
      const problem = isRemote ? 'cannot be pulled' : "is not in the host's engine, and cannot be pulled";
      throw new Error(`the image "${word}" ${problem}: ${errorMessage(cause)}`, { cause });
    });
    tell(`${word} pulled`);
  }
}

async function listImages(lab: OpenLab) {
  return parseImages((await onAllNodes(lab, DOCKER_IMAGES)).join('\n'));
}

async function runningNodes(lab: OpenLab): Promise<MemberPlan[]> {
  const states = await lab.driver.status(lab);
  const nodes = membersOf(lab.plan, 'node').filter(({ name }) => states.get(name)?.state === 'running');
  if (nodes.length === 0) throw new Error('no node is running: run "minikube start"');
  return nodes;
}

async function onAllNodes(lab: OpenLab, args: readonly string[]): Promise<string[]> {
  return Promise.all((await runningNodes(lab)).map((node) => onNode(lab, node, args)));
}

/** Runs docker against a node's engine, and returns its output. */
function onNode(lab: OpenLab, node: MemberPlan, args: readonly string[]): Promise<string> {
  return withNodeDocker(lab, node, args, {}, run).catch((cause: unknown) => {
    if (!(cause instanceof CommandError)) throw cause;
    throw new Error(`${node.name}: ${cause.stderr.trim() || cause.message}`, { cause });
  });
}
