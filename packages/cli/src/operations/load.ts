import { spawn } from 'node:child_process';
import { hash } from 'node:crypto';
import { once } from 'node:events';
import { createReadStream } from 'node:fs';
import { lstat, mkdtempDisposable, readdir } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { pipeline } from 'node:stream/promises';
import { UNSYNCED_IMAGES, type UnsyncedImages } from '@kubelab/api/image-contents';
import { UsageError } from '@kubelab/component-base';
import { errorMessage, expecting, harmless } from '@kubelab/component-base/errors';
import { removeTree } from '@kubelab/component-base/remove-tree';
import type { OpenLab } from '@kubelab/lab';
import { findEngine } from '@kubelab/lab/docker';
import { ImageStore, readArchive, withTag } from '@kubelab/lab/images';
import { describeLab, KUBELET_DIR, type MemberPlan, membersOf } from '@kubelab/lab/plan';
import { run } from '@kubelab/lab/processes';
import { withArchiveFile } from '../archive-file.ts';
import { registersItself } from '../core/kubelet-args.ts';
import type { Reporter } from '../reporter.ts';

/**
 * The command that imports an archive into containerd. It must run on the node: on the host, `ctr` could
 * connect to the host's own containerd.
 */
const CONTAINERD_LOAD = ['ctr', '--namespace', 'k8s.io', 'images', 'import', '-'];

const SCRATCH_PREFIX = 'kubelab-load-';
const ABANDONED_AFTER_MS = 24 * 3_600_000;
const INSPECT_TIMEOUT_MS = 15_000;

/** An image archive, or an image in the host's container engine. */
export type ImageSource = { readonly file: string } | { readonly image: string };

export interface LoadOptions {
  /** The name under which to load the image, if the source is an archive. */
  readonly name?: string | undefined;
  /** Loads the images into these nodes only. They have to be running. */
  readonly nodes?: readonly MemberPlan[] | undefined;
}

/** Loads the images and returns their names. */
export function loadImages(
  lab: OpenLab,
  source: ImageSource,
  options: LoadOptions,
  report: Reporter,
): Promise<string[]> {
  if ('image' in source) return load(lab, source, options, report);
  return withArchiveFile(source.file, (file) => load(lab, { file }, options, report));
}

async function load(
  lab: OpenLab,
  source: ImageSource,
  { name, nodes }: LoadOptions,
  report: Reporter,
): Promise<string[]> {
  await removeAbandonedScratch().catch(harmless('the next load tries again'));
  await using scratch = await mkdtempDisposable(join(tmpdir(), SCRATCH_PREFIX));
  const path =
    'file' in source ? source.file : await saveFromHost(source.image, join(scratch.path, 'image.tar'));
  let archive = await readArchive(path, scratch.path, name);
  // podman saves the image `web:1` as `localhost/web:1`, which a node would treat as a different image.
  // Restore the requested name.
  const asked = 'image' in source && name === undefined ? withTag(source.image) : undefined;
  if (asked !== undefined && archive.images[0]?.tags[0] === `localhost/${asked}`)
    archive = await readArchive(path, scratch.path, asked);
  const names = archive.images.flatMap(({ tags }) => tags);
  const overridesHost = asked === undefined && describeLab(lab.plan).hasContainers;
  // Only add the image to the lab's image store if all nodes should get it, because every node can pull from
  // that store.
  if (nodes === undefined)
    await new ImageStore(lab.folder.images).add(archive, overridesHost ? await idsOnHost(names) : undefined);
  await loadIntoNodes(lab, { path: archive.path, names }, nodes, report);
  return names;
}

/** Removes the temporary copies of images that this user's interrupted loads left behind. */
async function removeAbandonedScratch(): Promise<void> {
  for (const name of await readdir(tmpdir())) {
    if (name.slice(0, -'XXXXXX'.length) !== SCRATCH_PREFIX) continue;
    const { uid, mtimeMs } = await lstat(join(tmpdir(), name));
    if (uid === process.getuid?.() && Date.now() - mtimeMs > ABANDONED_AFTER_MS)
      await removeTree(join(tmpdir(), name));
  }
}

/** Returns the IDs of the images that have these names in the host's engine, if there is one. */
async function idsOnHost(names: readonly string[]): Promise<Map<string, string>> {
  const ids = new Map<string, string>();
  for (const name of names) {
    try {
      const id = await run(
        ['docker', 'image', 'inspect', '--format={{.Id}}', '--', name],
        '',
        INSPECT_TIMEOUT_MS,
      );
      // podman omits the algorithm.
      ids.set(name, id.trim().replace(/^(sha256:)?/, 'sha256:'));
    } catch (error) {
      const why = errorMessage(error);
      if (/no such (image|object)|not known|invalid reference/i.test(why)) continue;

      const hasEngine = !/ENOENT|connect/i.test(why) && /^(running|waking)$/.test((await findEngine()).state);
      if (!hasEngine) break;
      throw new Error(
        `cannot check whether the host's engine has another ${name}, which nodes would prefer: ${why}`,
        { cause: error },
      );
    }
  }
  return ids;
}

async function saveFromHost(image: string, path: string): Promise<string> {
  try {
    await run(['docker', 'save', '-o', path, '--', image]);
    return path;
  } catch (error) {
    throw new UsageError(
      `"${image}" is neither a file nor an image that the host's container engine can save (${errorMessage(error)})`,
      'run "docker images" to list the available images',
    );
  }
}

/**
 * Loads the archive into the container runtime of each running node, so that `imagePullPolicy: Never` works
 * too. Nodes that start later fetch the image from the image server.
 */
async function loadIntoNodes(
  lab: OpenLab,
  archive: { readonly path: string; readonly names: readonly string[] },
  only: LoadOptions['nodes'],
  report: Reporter,
): Promise<void> {
  const states = await lab.driver.status(lab);
  const running = (only ?? membersOf(lab.plan, 'node')).filter(
    ({ name }) => states.get(name)?.state === 'running',
  );
  const stopped = only?.find((node) => !running.includes(node));
  if (stopped !== undefined) throw new Error(`${stopped.name} is not running`);
  if (!describeLab(lab.plan).hasContainers) return;
  // The archive is deleted afterwards, so wait for every node even if one fails.
  const taken = await Promise.allSettled(
    running.map(async (node) => {
      const sync = await recordUnsynced(lab, node, archive.names);
      const [command = '', ...args] = await loadCommand(lab, node);
      const child = spawn(command, args, { stdio: ['pipe', 'ignore', 'pipe'] });
      createInterface({ input: child.stderr }).on('line', (line) =>
        report.warn(
          /might be filtered out/.test(line)
            ? `${line}: check that it was built for the node's architecture`
            : line,
        ),
      );
      // The pipe breaks if the child process fails, and the child's error message is more useful.
      const sent = pipeline(createReadStream(archive.path), child.stdin).catch(
        expecting('EPIPE', 'ECONNRESET', 'ENOTCONN', 'ERR_STREAM_PREMATURE_CLOSE', 'ERR_STREAM_DESTROYED'),
      );
      await Promise.all([once(child, 'close'), sent]);
      await sync();
      // Ignore the failure if the node's kubelet does not register itself. On such a node, the container
      // runtime only starts once the Node object exists.
      if (child.exitCode !== 0 && registersItself(node.node?.kubeletExtraArgs))
        throw new Error(`${node.name} could not load the image`);
    }),
  );
  const failed = taken.find((each) => each.status === 'rejected');
  if (failed !== undefined) throw failed.reason;
}

/**
 * Tells the node's kubelet to discard these images if the power fails before they are on disk. Returns the
 * function that syncs them. A load that is repeated also removes the record of the interrupted one.
 */
async function recordUnsynced(
  lab: OpenLab,
  node: MemberPlan,
  names: readonly string[],
): Promise<() => Promise<void>> {
  const text = JSON.stringify({ names } satisfies UnsyncedImages);
  const folder = `${KUBELET_DIR}/${UNSYNCED_IMAGES}`;
  const onNode = async (script: string) =>
    void (await run(
      await lab.driver.shellCommand(lab, node, ['sh', '-c', script, folder, hash('sha1', text), text]),
      '',
    ));

  await onNode('mkdir -p "$0" && printf %s "$2" >"$0/$1" && sync "$0/$1" "$0"');
  return () => onNode('sync -f "$0" && rm -f "$0/$1" && sync "$0"');
}

/** Returns the command that loads an image archive from stdin into a node's container runtime. */
function loadCommand(lab: OpenLab, node: MemberPlan): Promise<readonly string[]> {
  const { runtime } = describeLab(lab.plan);
  if (runtime === 'containerd') return lab.driver.shellCommand(lab, node, CONTAINERD_LOAD);
  if (runtime === 'crio') return lab.driver.kubelabOnNode(lab, node, ['cri-load']);
  return lab.driver.dockerCommand(lab, node, ['load', '--quiet']);
}
