/** Container operations for saves and resets: accessing volumes and stopping the controllers. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { IMAGE_TREE, MANIFESTS } from '@kubelab/api/node-data';
import { possibleManifests } from '../../core/control-plane-pods.ts';
import { failingWith, run } from '../../run.ts';
import type { NodeFiles, Place } from '../volume-archive.ts';
import { inspectContainer } from './container-files.ts';
import { CONTAINER_PATHS, SHARED_VOLUMES, WITHOUT_SELINUX_LABEL } from './containers.ts';
import { docker, NOT_RUNNING } from './engine.ts';
import { NODE_MANIFESTS } from './kept-folders.ts';
import { LABELS, runHelper } from './objects.ts';
import { CONTROLLER_SIGNALS } from './shared-container.ts';

/**
 * Returns a `docker` command prefix for running a program with access to the container's volumes. It works
 * even if the container is stopped.
 */
export async function viaContainer(container: string, isRunning: boolean): Promise<string[]> {
  if (isRunning) return ['docker', 'exec', '--interactive', container];
  const { image, labels } = await inspectContainer(container);
  const options = ['--interactive', '--network=none', `--security-opt=${WITHOUT_SELINUX_LABEL}`];
  return [
    'docker',
    ...runHelper(labels?.[LABELS.folder]),
    ...options,
    `--volumes-from=${container}`,
    '--entrypoint=env',
    image,
  ];
}

interface NodeContainer {
  readonly name: string;
  readonly container: string;
  readonly isRunning: boolean;
  /** The members that run as its static pods. */
  readonly hosted: readonly string[];
  /** True if the user can add named volumes, which only Compose allows. */
  readonly mayHaveOtherVolumes: boolean;
}

export async function placesInContainers(nodes: readonly NodeContainer[]): Promise<Place[]> {
  const own = await Promise.all(
    nodes.map(async (node): Promise<Place> => {
      const via = await viaContainer(node.container, node.isRunning);
      const ownManifests = possibleManifests(node.hosted);
      return {
        name: node.name,
        path: `${CONTAINER_PATHS.data}/kubelet/volumes`,
        via,
        node: { manifests: MANIFESTS, ownManifests, hasContainers: true, open: () => filesOf(node, via) },
      };
    }),
  );
  const { via } =
    own[
      Math.max(
        nodes.findIndex(({ isRunning }) => isRunning),
        0,
      )
    ] ?? {};
  return via === undefined ? [] : [...own, { name: 'shared', path: SHARED_VOLUMES, via }];
}

async function filesOf(
  { container, isRunning, hosted, mayHaveOtherVolumes }: NodeContainer,
  via: readonly string[],
): Promise<NodeFiles> {
  const [text, mountInfo] = await Promise.all([
    docker('inspect', '--type', 'container', '--format', '{{json .Mounts}}', container),
    run([...via, 'cat', '/proc/self/mountinfo']),
  ]);
  // The engine knows the mounts better than the plan does, because Compose can add others.
  const mounts = JSON.parse(text) as Mount[];
  const names = mayHaveOtherVolumes ? mounts.flatMap(({ Name }) => Name ?? []) : [];
  const volumes =
    names.length === 0 ? [] : (JSON.parse(await docker('volume', 'inspect', ...names)) as Volume[]);
  const hostMounts = hostMountsOf(mounts, volumes, hosted);

  const hides = async (path: string) =>
    (await docker('diff', container)).split('\n').some((line) => `${line}/`.startsWith(`A ${path}/`));
  const locate = (rest: string) => ({ root: '', rest });
  return { via, hostMounts, mountInfo, imageTree: IMAGE_TREE, locate, ...(!isRunning && { hides }) };
}

interface Mount {
  readonly Type: string;
  readonly Destination: string;
  /** The name of a volume. */
  readonly Name?: string;
}

interface Volume {
  readonly Name: string;
  readonly Driver: string;
  readonly Options: Readonly<Record<string, string>> | null;
}

/**
 * Returns where the user's files are mounted, directly or through a volume that is stored outside the engine.
 * The lab's own folders are left out. Their sources do not identify them, because Docker Desktop rewrites
 * those paths, and users may move the lab's volumes to another disk.
 */
export function hostMountsOf(
  mounts: readonly Mount[],
  volumes: readonly Volume[],
  hosted: readonly string[],
): string[] {
  const outside = volumes
    .filter(
      ({ Driver, Options }) =>
        Driver !== 'local' || (Options?.['device'] !== undefined && Options['type'] !== 'tmpfs'),
    )
    .map(({ Name }) => Name);
  const isUsers = ({ Type, Name = '', Destination }: Mount) =>
    Type === 'bind'
      ? hosted.length === 0 || Destination !== NODE_MANIFESTS
      : outside.includes(Name) && Destination !== CONTAINER_PATHS.data && Destination !== SHARED_VOLUMES;
  return mounts.filter(isUsers).map(({ Destination }) => Destination);
}

/** Kills controller managers and schedulers, and returns the function that starts them again. */
export async function holdContainers(
  containers: readonly string[],
  isShared: boolean,
): Promise<() => Promise<void>> {
  const [first] = containers;
  if (first === undefined) return () => Promise.resolve();
  const release = async () => {
    await Promise.all(
      isShared ? [signalControllers(first, 'start')] : containers.map((one) => docker('start', one)),
    );
  };
  if (isShared) return signalControllers(first, 'kill').then(() => release);
  const kills = await Promise.allSettled(
    containers.map((one) => docker('kill', one).catch(failingWith(NOT_RUNNING))),
  );
  const failed = kills.find((kill) => kill.status === 'rejected');
  if (failed === undefined) return release;
  await release();
  throw failed.reason;
}

/**
 * Kills or starts the controller manager and the scheduler in a container that they share with other members.
 */
export async function signalControllers(container: string, order: 'kill' | 'start'): Promise<void> {
  // Send the signal with `docker exec`, because `docker kill --signal` would disable the restart policy.
  await docker('exec', container, 'sh', '-c', `kill -s ${CONTROLLER_SIGNALS[order].slice('SIG'.length)} 1`);
}

/** Replaces the data of a stopped etcd container with the `member` subfolder of `folder`. */
export async function copyIntoVolume(container: string, name: string, folder: string): Promise<void> {
  const via = await viaContainer(container, false);
  const script = ['sh', '-c', 'find "$0" -mindepth 1 -delete && tar -C "$0" -xof -', CONTAINER_PATHS.data];
  const pipe = spawn('sh', ['-c', 'tar -C "$0" -cf - member | "$@"', folder, ...via, ...script], {
    stdio: ['ignore', 'ignore', 'pipe'],
    // Stops tar on macOS from adding an AppleDouble (`._*`) file for each file's attributes.
    env: { ...process.env, COPYFILE_DISABLE: '1' },
  });
  const [messages, [code]] = await Promise.all([text(pipe.stderr), once(pipe, 'close')]);
  if (code !== 0) throw new Error(`could not copy the new data to ${name}: ${messages.trim()}`);
}
