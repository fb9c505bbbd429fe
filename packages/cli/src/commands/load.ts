import { spawn } from 'node:child_process';
import { createReadStream, existsSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { UsageError } from '@kubelab/component-base';
import { type OpenLab, openLab } from '@kubelab/lab';
import { flushLab } from '@kubelab/lab/folder';
import { ImageStore, withTag, readArchive } from '@kubelab/lab/images';
import { type MemberPlan, membersOf } from '@kubelab/lab/plan';
import { tryRun } from '@kubelab/lab/processes';
import { registersItself } from '../core/kubelet-args.ts';
import { defineCommand } from './command.ts';

/** Run on the node, because the machine may have a containerd of its own. */
const CONTAINERD_LOAD = ['ctr', '--namespace', 'k8s.io', 'images', 'import', '-'];

export const load = defineCommand({
  usage: 'load <image or tar>...',
  summary:
    'Makes images available to all nodes. Each argument is an image of the host\'s engine, or an archive created by "docker save".',
  flags: {
    as: {
      type: 'string',
      description: 'the name for the image in an archive that contains only one, such as web:1',
    },
  },
  words: [1, 100],
  async run({ flags, words }) {
    const lab = await openLab(flags.name);
    if (flags.as !== undefined && words.length > 1)
      throw new UsageError('--as can name only one image', 'load the archives one by one');
    // The words that kind has before them.
    const isKinds = words.length > 1 && /^(docker-image|image-archive)$/.test(words[0] ?? '');
    for (const word of isKinds ? words.slice(1) : words) {
      const names = await loadImage(lab, word, flags.as);
      process.stdout.write(`${names.join(', ')} loaded\n`);
    }
    return 0;
  },
});

/** Makes one image, or all images of an archive, available to every node and returns their names. */
export function loadImage(lab: OpenLab, what: string, name?: string): Promise<string[]> {
  return loadFrom(lab, existsSync(what) ? { file: what } : { image: what }, { name });
}

/** An archive, or an image of the host's engine. */
export type ImageSource = { readonly file: string } | { readonly image: string };

export interface LoadOptions {
  /** The name to give the image of an archive. */
  readonly name?: string | undefined;
  /** Loads the images into these nodes only. They have to be running. */
  readonly nodes?: readonly MemberPlan[] | undefined;
}

/** Loads the images and returns their names. */
export async function loadFrom(
  lab: OpenLab,
  source: ImageSource,
  { name, nodes }: LoadOptions,
): Promise<string[]> {
  const scratch = await mkdtemp(join(tmpdir(), 'kubelab-load-'));
  try {
    const path =
      'file' in source ? source.file : await saveFromHost(source.image, join(scratch, 'image.tar'));
    let archive = await readArchive(path, scratch, name);
    // podman saves its image `web:1` as `localhost/web:1`, which is another name for a node.
    const asked = 'image' in source && name === undefined ? withTag(source.image) : undefined;
    if (asked !== undefined && archive.images[0]?.tags[0] === `localhost/${asked}`)
      archive = await readArchive(path, scratch, asked);
    // Every node can fetch what is in the store.
    if (nodes === undefined) await new ImageStore(lab.folder.images).add(archive);
    await loadIntoNodes(lab, archive.path, nodes);
    await flushLab(lab);
    return archive.images.flatMap(({ tags }) => tags);
  } finally {
    await rm(scratch, { recursive: true });
  }
}

async function saveFromHost(image: string, path: string): Promise<string> {
  if ((await tryRun(['docker', 'save', '-o', path, image])) !== undefined) return path;
  throw new UsageError(
    `"${image}" is neither a file nor an image in the host's container engine`,
    'run "docker images" to list the available images',
  );
}

/** Loads the archive into every running engine, so that `imagePullPolicy: Never` works too. Nodes that start later ask the image server. */
async function loadIntoNodes(lab: OpenLab, archive: string, only?: readonly MemberPlan[]): Promise<void> {
  const states = await lab.driver.status(lab);
  const running = (only ?? membersOf(lab.plan, 'node')).filter(
    ({ name }) => states.get(name)?.state === 'running',
  );
  const stopped = only?.find((node) => !running.includes(node));
  if (stopped !== undefined) throw new Error(`${stopped.name} is not running`);
  if (lab.plan.driver === 'hollow') return;
  // The archive is deleted afterwards, so that every node has to be done with it, also if another one fails.
  const taken = await Promise.allSettled(
    running.map(async (node) => {
      const [command = '', ...args] =
        lab.plan.runtime === 'containerd'
          ? await lab.driver.shellCommand(lab, node, CONTAINERD_LOAD)
          : await lab.driver.dockerCommand(lab, node, ['load', '--quiet']);
      const child = spawn(command, args, { stdio: ['pipe', 'ignore', 'inherit'] });
      const ended = new Promise<number>((resolve) => child.once('exit', (code) => resolve(code ?? 1)));
      // The program at the other end reports its error itself. Here only the pipe breaks.
      await pipeline(createReadStream(archive), child.stdin).catch(() => undefined);
      // A node that waits for its Node object has no engine yet.
      if ((await ended) !== 0 && registersItself(node.node?.kubeletExtraArgs))
        throw new Error(`${node.name} could not load the image`);
    }),
  );
  const failed = taken.find((each) => each.status === 'rejected');
  if (failed !== undefined) throw failed.reason;
}
