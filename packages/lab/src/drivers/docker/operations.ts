import { mkdir, readdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { harmless, ifMissing } from '@kubelab/component-base/errors';
import { pathExists } from '@kubelab/component-base/path-exists';
import { isNodeName } from '../../core/node-names.ts';
import type { MemberPlan } from '../../core/plan.ts';
import type { MemberState } from '../driver.ts';
import { inspectContainer } from './container-files.ts';
import { docker } from './engine.ts';
import { LABELS, runHelper } from './objects.ts';

const FREEZER = '/sys/fs/cgroup/freezer';

export interface OperatedContainer {
  readonly id: string;
  readonly member: string;
  readonly state: MemberState;
}

/**
 * Stops, kills, pauses or resumes a container. Does nothing if the container is already in the requested
 * state.
 */
export async function operateContainer(
  { id, member, state }: OperatedContainer,
  operation: 'stop' | 'kill' | 'pause' | 'resume',
): Promise<void> {
  const isRunning = state === 'running' || state === 'paused';
  if ((operation === 'pause' && !isRunning) || (operation === 'resume' && state === 'down'))
    throw new Error(`${member} is not running`);
  if (state === 'paused' && operation !== 'pause') await docker('unpause', id);
  if (operation === 'pause' && state === 'running') await docker('pause', id);
  if ((operation === 'stop' || operation === 'kill') && isRunning && isNodeName(member)) await thawPods(id);
  if (operation === 'stop') await docker('stop', id);
  if (operation === 'kill' && isRunning) await docker('kill', id);
  // `docker kill` only works on running containers. Use `docker stop` for a restarting container, which also
  // prevents further restarts.
  if (operation === 'kill' && state === 'restarting') await docker('stop', '--time', '0', id);
}

/** With cgroup v1, a node's container could never exit if a save had frozen one of its pods. */
async function thawPods(container: string): Promise<void> {
  if (!pathExists(FREEZER)) return;
  const script = `find "$0" -type d -path '*/kubepods/*pod*' -prune |
    while read -r pod; do echo THAWED >"$pod/freezer.state"; done`;
  await docker('exec', container, 'sh', '-c', script, FREEZER).catch(harmless('a broken node must stop too'));
}

/**
 * The nftables rules that isolate a node. Its pods can still reach each other, but no traffic enters or
 * leaves the node.
 */
const RULES =
  'add table inet kubelab_cut; delete table inet kubelab_cut; add table inet kubelab_cut; ' +
  'add chain inet kubelab_cut in { type filter hook prerouting priority -500; }; ' +
  'add chain inet kubelab_cut out { type filter hook postrouting priority 500; }; ' +
  'add rule inet kubelab_cut in iifname "eth*" drop; add rule inet kubelab_cut out oifname "eth*" drop';

/**
 * Cuts a container off from the network. A node is isolated with firewall rules, because it must keep the
 * address that its kubelet has reported. Other containers are disconnected from the network. They may get a
 * new address later, which is harmless because they are reached by name.
 */
export async function cutContainer(
  container: string,
  { kind }: Pick<MemberPlan, 'kind'>,
  network: string,
): Promise<void> {
  if (kind === 'node') return changeRules(container, RULES);
  for (const each of [network, ...(await otherNetworks(container))])
    if (await isConnected(container, each)) await docker('network', 'disconnect', each, container);
}

export async function reconnectContainer(
  container: string,
  { kind, name }: Pick<MemberPlan, 'kind' | 'name'>,
  network: string,
): Promise<void> {
  // Add the table before deleting it, so that the command also succeeds on a restarted node, which has no
  // such table.
  if (kind === 'node')
    return changeRules(container, 'add table inet kubelab_cut; delete table inet kubelab_cut');
  if (!(await isConnected(container, network)))
    await docker('network', 'connect', '--alias', name, network, container);
  for (const other of await otherNetworks(container))
    if (!(await isConnected(container, other))) await docker('network', 'connect', other, container);
}

async function otherNetworks(container: string): Promise<string[]> {
  const { labels } = await inspectContainer(container);
  return [labels?.[LABELS.otherNetwork] ?? []].flat();
}

/**
 * Applies nftables rules in a node's container. Does nothing if the node is down: a node that is marked as
 * cut off gets its rules when it starts.
 */
async function changeRules(container: string, rules: string): Promise<void> {
  const state = (await inspect(container, '{{.State.Status}}')).trim();
  if (state === 'running') await docker('exec', container, 'nft', rules);
  if (state !== 'paused') return;
  // `docker exec` does not work in a paused container, so run `nft` in a temporary container that shares the
  // paused container's network namespace.
  const beside = ['--network', `container:${container}`, '--cap-add', 'NET_ADMIN', '--entrypoint', 'nft'];
  const { image, labels } = await inspectContainer(container);
  await docker(...runHelper(labels?.[LABELS.folder]), ...beside, image, rules);
}

/**
 * Reports whether the container is connected to the network. Drivers must be idempotent, but the engine fails
 * if a container is connected or disconnected twice.
 */
async function isConnected(container: string, network: string): Promise<boolean> {
  const networks = await inspect(container, '{{json .NetworkSettings.Networks}}');
  return Object.hasOwn((JSON.parse(networks) as object | null) ?? {}, network);
}

function inspect(container: string, format: string): Promise<string> {
  return docker('container', 'inspect', '--format', format, container);
}

/**
 * Records which containers are cut off from the network, using marker files. The engine cannot report this
 * for a node, because the node's packets are dropped inside its container. The files are in the lab's images
 * folder, which both the CLI and the control service can access.
 */
export class CutMarks {
  readonly #folder: string;

  constructor(images: string) {
    this.#folder = join(images, 'cut');
  }

  async list(): Promise<ReadonlySet<string>> {
    // The folder is only created when a member is first cut off from the network.
    return new Set(await readdir(this.#folder).catch(ifMissing));
  }

  async set(member: string, isCut: boolean): Promise<void> {
    const file = join(this.#folder, member);
    if (!isCut) return rm(file, { force: true });
    await mkdir(this.#folder, { recursive: true });
    await writeFile(file, '');
  }
}
