import { setTimeout as delay } from 'node:timers/promises';
import { ignoring, isPodTerminal, Pod } from '@kubelab/api';
import { errorMessage, UsageError } from '@kubelab/component-base';
import { type OpenLab, openLab } from '@kubelab/lab';
import { findFullDisk, freePods, nodeFilesOf, podsOn } from '@kubelab/lab/full-disk';
import { describeLab, listNames, membersOf } from '@kubelab/lab/plan';
import { adminClient } from '../cluster/clients.ts';
import { chooseNamespace, OBJECT_FLAGS } from '../cluster/object-arguments.ts';
import { defineCommand } from '../command.ts';
import { nameFlag } from '../core/text.ts';
import { requireDefaultLab } from '../kubeconfig/selected-lab.ts';
import { tell } from '../terminal.ts';

const DELETION_MS = 120_000;
/** If other files fill the disk, the deletion is given up after this time. */
const STILL_FULL_MS = 10_000;
const POLL_MS = 500;

export const evict = defineCommand({
  usage: 'evict <pod> [-n <namespace>]',
  summary:
    'Deletes a pod with its emptyDir volumes, container files and logs, as a kubelet does under disk pressure. ' +
    'Unlike "kubectl delete", it works on a full disk. Persistent volumes are kept.',
  flags: { namespace: OBJECT_FLAGS.namespace },
  words: [1, 1],
  async run({ flags, words: [name = ''], isNamed }) {
    if (!isNamed) await requireDefaultLab();
    const lab = await openLab(flags.name);
    const namespace = await chooseNamespace(lab, flags.namespace);
    const label = `pod ${namespace}/${name}`;

    const found = await findPodFiles(lab, namespace, name);
    await using stopped = new AsyncDisposableStack();
    for (const { node, uid } of found) stopped.use(await freePods(node, [uid]));

    const down = found.find(({ node }) => !node.isRunning)?.node;
    if (down !== undefined)
      return tell(
        `The files of ${label} are deleted, but ${down.name} is not running. ` +
          `Run "kubelab start${nameFlag(lab.plan)}", and then delete the pod.`,
      );

    await deletePod(
      lab,
      { namespace, name },
      found.map(({ uid }) => uid),
    );
    tell(`${label} evicted`);
  },
});

/** Returns the nodes that have files of the pod, each with the pod's UID. Throws if it finds none. */
export async function findPodFiles(lab: OpenLab, namespace: string, name: string) {
  const { plan } = lab;
  const nodes = await nodeFilesOf(lab);
  const found = [];
  for (const node of nodes)
    for (const pod of await podsOn(node))
      if (pod.namespace === namespace && pod.name === name) found.push({ node, uid: pod.uid });
  if (found.length > 0) return found;

  const skipped = membersOf(plan, 'node')
    .map((node) => node.name)
    .filter((each) => !nodes.some((node) => node.name === each));
  if (describeLab(plan).hasContainers && skipped.length > 0)
    throw new UsageError(
      `no running node has files of pod ${namespace}/${name}, and ${listNames(skipped)} could not be searched`,
      `run "kubelab start${nameFlag(plan)}" and try again, or check the name and namespace`,
    );
  throw new UsageError(
    `no node has files of pod ${namespace}/${name}`,
    'check the name and namespace, or use "kubectl delete pod"',
  );
}

/**
 * Deletes the pod and waits until it has stopped. etcd needs a moment to notice that there is space again.
 */
async function deletePod(
  lab: OpenLab,
  ref: { namespace: string; name: string },
  uids: readonly string[],
): Promise<void> {
  using client = await adminClient(lab);
  const findProblem = async () => {
    const pod = await client.get(Pod, ref).catch(ignoring('NotFound'));
    const uid = uids.find((each) => each === pod?.metadata.uid);
    // A finalizer can keep a pod that has stopped.
    if (pod === undefined || uid === undefined || (pod.metadata.deletionTimestamp && isPodTerminal(pod)))
      return undefined;

    // Stopped processes cannot handle SIGTERM, and 0 would delete the pod before they are killed.
    await client.delete(Pod, ref, { gracePeriodSeconds: 1, preconditions: { uid } });
    return 'it is still terminating';
  };

  for (const startMs = performance.now(); ; await delay(POLL_MS)) {
    const problem = await findProblem().catch(errorMessage);
    if (problem === undefined) return;

    const waitedMs = performance.now() - startMs;
    if (waitedMs > DELETION_MS || (waitedMs > STILL_FULL_MS && (await findFullDisk(lab)) !== undefined))
      throw new Error(`the pod's files are deleted, but the pod is not: ${problem}`);
  }
}
