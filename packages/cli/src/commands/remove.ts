import { setTimeout as delay } from 'node:timers/promises';
import { ignoring, isMirrorPod, Node, type PersistentVolume, Pod } from '@kubelab/api';
import type { KubeClient } from '@kubelab/client';
import { UsageError } from '@kubelab/component-base';
import { LabFolder, type OpenLab, openLab, requireMember } from '@kubelab/lab';
import { takeCreationLock } from '@kubelab/lab/folder';
import { findMember, hostedBy, membersOf, requireManagedMembers } from '@kubelab/lab/plan';
import { withPlan } from '@kubelab/lab/saves';
import { adminClient } from '../cluster/clients.ts';
import { claimNameOf, deleteClaims, deleteVolumes, volumesOnlyOn } from '../cluster/local-claims.ts';
import { defineCommand, toggle } from '../command.ts';
import { releaseLink } from '../join/reserve-link.ts';
import { nodeNames } from '../suggestions.ts';
import { tell } from '../terminal.ts';

const DRAIN_POLL_MS = 250;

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
      'delete the claims and volumes whose data is only on this node; otherwise such a node is not removed',
    ),
    force: toggle('remove the node without draining it'),
  },
  words: [1, 1],
  suggest: [nodeNames],
  async run({ flags, words: [wanted = ''] }) {
    // Lock before reading the plan, because another command may be adding or removing nodes too.
    await using _lock = await takeCreationLock(new LabFolder(flags.name), tell);
    const lab = await openLab(flags.name);
    if (findMember(lab.plan, wanted) === undefined && (await removeJoined(lab, wanted, flags))) return 0;
    const node = requireMember(lab.plan, wanted);
    requireManagedMembers(
      lab.plan,
      'remove its members',
      () => `run "kubelab stop ${node.name}" to take it out of service`,
    );
    if (node.kind !== 'node')
      throw new UsageError(
        `${node.name} is not a node`,
        'only nodes can be removed; use "kubelab stop" for other components',
      );
    const hosted = hostedBy(lab.plan, node.name);
    if (hosted.length > 0)
      throw new UsageError(
        `cannot remove the node: ${node.name} runs ${hosted.map(({ name }) => name).join(', ')}`,
        'use "kubelab stop" to stop it instead',
      );
    if (membersOf(lab.plan, 'node').length === 1)
      throw new UsageError(`${node.name} is the only node of lab "${lab.plan.name}"`);
    using client = await adminClient(lab);
    const lost = await vacate(client, node.name, flags);
    await lab.driver.discard(lab, node);
    await deleteVolumes(client, lost);
    const plan = { ...lab.plan, members: lab.plan.members.filter(({ name }) => name !== node.name) };
    await withPlan(lab, plan, (name) => name !== node.name);
    await client.delete(Node, { name: node.name }).catch(ignoring('NotFound'));
    process.stdout.write(`${node.name} removed\n`);
    return 0;
  },
});

interface RemoveFlags {
  readonly force: boolean;
  readonly timeout: number;
  readonly 'delete-data': boolean;
}

/**
 * Drains the node, unless --force is set. With --delete-data, also deletes the PersistentVolumeClaims whose data exists only on this node,
 * and returns their volumes. If the drain fails, no claims are deleted.
 */
export async function vacate(
  client: KubeClient,
  node: string,
  flags: RemoveFlags,
): Promise<PersistentVolume[]> {
  const volumes = await volumesOnlyOn(client, node);
  if (volumes.length > 0 && !flags['delete-data'])
    throw new UsageError(
      `the data of ${volumes.map(claimNameOf).join(', ')} is stored only on ${node}`,
      'use "--delete-data" to delete these claims and volumes along with the node',
    );
  if (!flags.force) await drain(client, node, flags.timeout);
  await deleteClaims(client, volumes);
  return volumes;
}

/** Removes a node that joined from another folder or machine. Returns false if the cluster has no such node. */
async function removeJoined(lab: OpenLab, name: string, flags: RemoveFlags): Promise<boolean> {
  using client = await adminClient(lab);
  const nodes = (await client.list(Node)).items;
  if (!nodes.some(({ metadata }) => metadata.name === name)) return false;
  await deleteVolumes(client, await vacate(client, name, flags));
  await releaseLink(client, name);
  await client.delete(Node, { name }).catch(ignoring('NotFound'));
  tell(`${name} removed; run "kubelab down" on its machine to stop its processes`);
  return true;
}

/**
 * Drains a node as `kubectl drain --ignore-daemonsets --delete-emptydir-data` does: no new pods are placed there, and existing ones are
 * evicted.
 */
async function drain(client: KubeClient, node: string, timeoutMs: number): Promise<void> {
  await client
    .patch(Node, { name: node }, { spec: { unschedulable: true } }, { type: 'merge' })
    .catch(ignoring('NotFound'));
  const endMs = performance.now() + timeoutMs;
  for (;;) {
    const pods = (await client.list(Pod)).items.filter((pod) => pod.spec.nodeName === node && isMovable(pod));
    if (pods.length === 0) return;
    if (performance.now() > endMs)
      throw new Error(
        `${pods.length} pods are still on ${node}: ${pods.map((pod) => pod.metadata.name).join(', ')} ` +
          `("--force" removes the node anyway; no PVC was deleted, and "kubectl uncordon ${node}" makes it schedulable again)`,
      );
    for (const { metadata } of pods) {
      if (metadata.deletionTimestamp !== undefined) continue;
      const ref = { name: metadata.name, namespace: metadata.namespace ?? '' };
      await client
        .createSubresource(Pod, ref, 'eviction', { apiVersion: 'policy/v1', kind: 'Eviction', metadata: ref })
        // TooManyRequests means that a PodDisruptionBudget blocks the eviction for now.
        .catch(ignoring('NotFound', 'TooManyRequests'));
    }
    await delay(DRAIN_POLL_MS);
  }
}

function isMovable(pod: Pod): boolean {
  return !isMirrorPod(pod) && !pod.metadata.ownerReferences?.some(({ kind }) => kind === 'DaemonSet');
}
