import { rm } from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';
import { ignoring, Node, PersistentVolume, Pod } from '@kubelab/api';
import type { KubeClient } from '@kubelab/client';
import { harmless, UsageError } from '@kubelab/component-base';
import {
  type DrainApi,
  drainOnce,
  evictionOf,
  isMovable,
  isUnreachable,
  type Loss,
  lossesOf,
} from '@kubelab/inspect/drain';
import { LabFolder, type OpenLab, openLab, requireMember } from '@kubelab/lab';
import { claimOf, recordedMarks, recordMarks, takeCreationLock, writeClaim } from '@kubelab/lab/folder';
import {
  describeLab,
  EXTRA_NODES,
  findMember,
  hostedBy,
  type MemberPlan,
  membersOf,
  requireManagedMembers,
} from '@kubelab/lab/plan';
import type { StoredData } from '@kubelab/lab/saves';
import { adminClient } from '../cluster/clients.ts';
import { awaitFinisher } from '../cluster/finisher.ts';
import {
  claimNameOf,
  deleteClaims,
  deleteVolumes,
  otherFiles,
  volumesOnlyOn,
} from '../cluster/local-claims.ts';
import { storedData } from '../cluster/stored-data.ts';
import { defineCommand, toggle } from '../command.ts';
import { nameFlag } from '../core/text.ts';
import { releaseLink } from '../join/reserve-link.ts';
import { requireDefaultLab } from '../kubeconfig/selected-lab.ts';
import { nodeNames } from '../suggestions.ts';
import { tell, warn } from '../terminal.ts';

const DRAIN_POLL_MS = 250;
/**
 * Lists the UIDs of the volumes that a removal deletes. After the drain, nothing else may link them to the
 * node.
 */
const VOLUMES_TO_DELETE = 'kubelab.dev/volumes-to-delete';
/** Set once a node's files may be deleted. If the removal is interrupted, they may no longer be readable. */
const VACATED = 'kubelab.dev/vacated';

export const remove = defineCommand({
  usage: 'remove <node>',
  summary: 'Drains a node and removes it from the lab. To add nodes, run "kubelab up --nodes N".',
  flags: {
    timeout: {
      type: 'duration',
      default: 60_000,
      description: 'how long to wait for the pods of the node to terminate',
    },
    'delete-data': toggle(
      "delete the node's data and files, its claims and volumes, and pods without a controller; otherwise such a node is not removed",
    ),
    force: toggle('remove the node without draining it'),
  },
  words: [1, 1],
  suggest: [nodeNames],
  async run({ flags, words: [node = ''], isNamed }) {
    if (!isNamed) await requireDefaultLab();
    await removeNode(flags.name, node, flags);
  },
});

interface RemoveOptions {
  readonly force: boolean;
  readonly timeout: number;
  readonly 'delete-data': boolean;
  /**
   * If true, the drain deletes pods regardless of PodDisruptionBudgets, and its failure is only a warning.
   */
  readonly isLikeMinikube?: boolean;
  /** The advice for a node with data, from a caller that has no `--delete-data` flag. */
  readonly dataHint?: string;
}

/**
 * Every step can be repeated, and the node leaves the plan last, so the same call completes an interrupted
 * one.
 */
export async function removeNode(labName: string, wanted: string, options: RemoveOptions): Promise<void> {
  // Lock before reading the plan, because another command may be adding or removing nodes too.
  await using _lock = await takeCreationLock(new LabFolder(labName), tell);
  const lab = await openLab(labName);
  await awaitFinisher(lab.folder, tell);
  if (findMember(lab.plan, wanted) === undefined && (await removeJoined(lab, wanted, options))) return;
  const node = requireRemovable(lab, wanted);

  // Only a node's kubelet can confirm that a pod has terminated, so a drain would never finish without it.
  const status = (await lab.driver.status(lab)).get(node.name);
  const isDead = status?.state !== 'running' || status.isCut === true;
  using client = await adminClient(lab);
  const lost = await vacate(client, node.name, { ...options, force: options.force || isDead }, () =>
    storedData(lab, client, node.name),
  );

  await lab.driver.discard(lab, node);
  await rm(lab.folder.cutFile(node.name), { force: true });
  await deleteVolumes(client, lost);
  await client.delete(Node, { name: node.name }).catch(ignoring('NotFound'));
  for (const pod of await movablePods(client, node.name))
    await client
      .delete(Pod, refOf(pod), { gracePeriodSeconds: 0, preconditions: { uid: pod.metadata.uid } })
      .catch(harmless('the pod garbage collector deletes it a minute later'));

  // The plan of a Compose lab follows its containers.
  if (describeLab(lab.plan).managesMembers) await removeFromPlan(lab, node.name);
  process.stdout.write(`${node.name} removed\n`);
}

async function removeFromPlan({ folder, plan: before }: OpenLab, node: string): Promise<void> {
  const plan = { ...before, members: before.members.filter(({ name }) => name !== node) };
  await recordMarks({ folder, plan }, await recordedMarks(folder.images));
  await writeClaim(claimOf(folder.path, plan));
  await folder.update((state) => ({ ...state, plan, down: state.down.filter((name) => name !== node) }));
}

function requireRemovable({ plan }: OpenLab, wanted: string): MemberPlan {
  const node = requireMember(plan, wanted);
  if (!EXTRA_NODES.includes(node.name))
    requireManagedMembers(
      plan,
      `remove members other than ${EXTRA_NODES.join(' and ')}`,
      () => `run "kubelab stop ${node.name}" to take it out of service`,
    );
  if (node.kind !== 'node')
    throw new UsageError(
      `${node.name} is not a node`,
      'only nodes can be removed; use "kubelab stop" for other components',
    );

  const hosted = hostedBy(plan, node.name);
  if (hosted.length > 0)
    throw new UsageError(
      `cannot remove the node: ${node.name} runs ${hosted.map(({ name }) => name).join(', ')}`,
      `use "kubelab stop ${node.name}${nameFlag(plan)}" to stop it instead`,
    );
  if (membersOf(plan, 'node').length === 1)
    throw new UsageError(`${node.name} is the only node of lab "${plan.name}"`);
  return node;
}

/**
 * Drains the node, unless --force is set. With --delete-data, also deletes the PersistentVolumeClaims whose
 * data exists only on this node, and returns their volumes. If the drain fails, no claims are deleted.
 */
export async function vacate(
  client: KubeClient,
  node: string,
  options: RemoveOptions,
  readData: () => Promise<readonly StoredData[]> = () => Promise.resolve([]),
): Promise<PersistentVolume[]> {
  const volumes = await checkData(client, node, options, readData);
  const api = drainApi(client, node, options);
  if (!options.force && !mayLosePods(options) && !isUnreachable(await api.node())) {
    const losses = lossesOf(await api.pods());
    if (losses.length > 0) throw lossError(node, losses);
  }

  const metadata = {
    annotations: { [VOLUMES_TO_DELETE]: volumes.map(uidOf).join(',') || null, [VACATED]: null },
  };
  await client
    .patch(Node, { name: node }, { metadata, spec: { unschedulable: true } }, { type: 'merge' })
    .catch((error: unknown) => options.force || ignoring('NotFound')(error));

  const failure = options.force ? undefined : await drain(api, node, options);
  if (failure !== undefined && options.isLikeMinikube !== true)
    throw new Error(
      `${failure} ("--force" removes the node anyway; no PVC was deleted, and "kubectl uncordon ${node}" makes it schedulable again)`,
    );
  if (failure !== undefined) warn(`warning: ${failure}`);

  // Pods may write while they terminate.
  const lost = options.force ? volumes : await checkData(client, node, options, readData);
  await client
    .patch(Node, { name: node }, { metadata: { annotations: { [VACATED]: 'true' } } }, { type: 'merge' })
    .catch((error: unknown) => options.force || ignoring('NotFound')(error));
  await deleteClaims(client, lost);
  return lost;
}

/**
 * Returns the volumes whose data is only on this node. Without --delete-data, throws if the node has any
 * data.
 */
async function checkData(
  client: KubeClient,
  node: string,
  options: RemoveOptions,
  readData: () => Promise<readonly StoredData[]>,
): Promise<PersistentVolume[]> {
  const found = await client.get(Node, { name: node }).catch(ignoring('NotFound'));
  // If the user has uncordoned the node, the earlier removal was abandoned.
  const notes = (found?.spec?.unschedulable === true && found.metadata.annotations) || {};
  const stored = await readData().catch((error: unknown) => {
    if (options['delete-data'] || notes[VACATED] !== undefined) return [];
    throw error;
  });

  const only = await volumesOnlyOn(client, node, stored);
  const uids = [...(notes[VOLUMES_TO_DELETE]?.split(',') ?? []), ...only.map(uidOf)];
  const { items: all } = await client.list(PersistentVolume);
  const volumes = all.filter((each) => uids.includes(uidOf(each)));

  const own = stored.find(({ place }) => place === node) ?? { handles: [], paths: [] };
  const names = [...volumes.map(claimNameOf), ...otherFiles(own, found, volumes, all)];
  if (names.length > 0 && !options['delete-data'])
    throw new UsageError(
      `the data of ${names.join(', ')} is stored only on ${node}`,
      options.dataHint ??
        'use "--delete-data" to delete this data, and its claims and volumes, along with the node',
    );
  return volumes;
}

const uidOf = ({ metadata }: PersistentVolume) => metadata.uid;

/**
 * Removes a node that joined from another folder or machine. Returns false if the cluster has no such node.
 */
async function removeJoined(lab: OpenLab, name: string, flags: RemoveOptions): Promise<boolean> {
  using client = await adminClient(lab);
  const nodes = (await client.list(Node)).items;
  if (!nodes.some(({ metadata }) => metadata.name === name)) return false;
  await deleteVolumes(client, await vacate(client, name, flags));
  await releaseLink(client, name);
  await client.delete(Node, { name }).catch(ignoring('NotFound'));
  tell(`${name} removed; run "kubelab down" on its machine to stop its processes`);
  return true;
}

/** Evicts a cordoned node's pods. Returns the reason if some are left after the timeout. */
async function drain(api: DrainApi, node: string, options: RemoveOptions): Promise<string | undefined> {
  for (const endMs = performance.now() + options.timeout; ; await delay(DRAIN_POLL_MS)) {
    const state = await drainOnce(api, () => mayLosePods(options));
    if (state.type === 'unsafe') throw lossError(node, state.losses);
    if (state.type === 'uncordoned') throw new Error(`${node} was uncordoned, so it was not removed`);
    if (state.type !== 'waiting') return undefined;

    const names = state.pods.map((pod) => pod.metadata.name).join(', ');
    if (performance.now() > endMs)
      return [`${state.pods.length} pods are still on ${node}: ${names}`, ...state.reasons].join('. ');
  }
}

/** minikube drains with `--force --delete-emptydir-data`. */
const mayLosePods = (options: RemoveOptions) => options['delete-data'] || options.isLikeMinikube === true;

function lossError(node: string, losses: readonly Loss[]): Error {
  return new UsageError(
    `cannot drain ${node}: ${losses.map(({ text }) => text).join('; ')}`,
    'use "--delete-data" to delete these pods along with the node',
  );
}

function drainApi(client: KubeClient, node: string, { isLikeMinikube }: RemoveOptions): DrainApi {
  return {
    node: () => client.get(Node, { name: node }).catch(ignoring('NotFound')),
    pods: () => movablePods(client, node),
    evict: (pod) =>
      isLikeMinikube === true
        ? client
            .delete(Pod, refOf(pod), { gracePeriodSeconds: 1 })
            .catch(harmless('the timeout reports the pod'))
        : client.createSubresource(Pod, refOf(pod), 'eviction', evictionOf(pod)),
  };
}

const refOf = ({ metadata: { name, namespace = '' } }: Pod) => ({ name, namespace });

async function movablePods(client: KubeClient, node: string): Promise<Pod[]> {
  return (await client.list(Pod)).items.filter((pod) => pod.spec.nodeName === node && isMovable(pod));
}
