/** Checks whether a lab's etcd works, and rebuilds it from a save if it does not. */
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { errorMessage } from '@kubelab/component-base';
import { readJsonFile, replaceFile } from '@kubelab/component-base/durable-files';
import { describeLab } from '../core/description.ts';
import { inside, membersOf } from '../core/plan.ts';
import type { OpenLab } from '../drivers/driver.ts';
import { EVENTS, NODES, type Objects, PODS } from './core/objects.ts';
import { SaveFolder } from './save-folder.ts';
import { StoreCopy } from './store-copy.ts';
import { type StoreGateway, StoreRefusal } from './store-gateway.ts';

/** etcd counts as broken if all its members are running and it has not responded within this time. */
const ANSWER_MS = 30_000;
const POLL_MS = 100;
/**
 * How far the revision is advanced when etcd is rebuilt. If the old etcd cannot be read, its real revision
 * may be far ahead of the last known one, for example after a backup was restored.
 */
const REVISIONS_BEYOND = 100_000_000_000;

/**
 * The progress of an etcd rebuild, stored in `.renewal` next to the saves. Until `isDone` is true, some etcd
 * members may still have the old data.
 */
interface Renewal {
  readonly revision: number;
  readonly isDone: boolean;
}

interface Status {
  readonly header?: { readonly revision?: string };
  readonly errors?: readonly string[];
}

const renewalFile = ({ folder }: OpenLab) => join(new SaveFolder(folder.images).path, '.renewal');

const lastRenewal = (lab: OpenLab) => readJsonFile<Renewal>(renewalFile(lab));

const noteRenewal = (lab: OpenLab, renewal: Renewal) =>
  replaceFile(renewalFile(lab), JSON.stringify(renewal));

/**
 * Waits until every etcd member responds. Returns a description of the problem if a member does not respond,
 * or if etcd rejects writes.
 */
export async function findEtcdProblem(
  lab: OpenLab,
  store: StoreGateway,
  waitMs = ANSWER_MS,
): Promise<string | undefined> {
  if ((await lastRenewal(lab))?.isDone === false)
    return 'an earlier reset was interrupted while rebuilding it';
  const members = membersOf(lab.plan, 'etcd');
  const check = async (url: string) => {
    const failure = await store.probe(url).then(
      () => undefined,
      (error: unknown) => error as Error,
    );
    const { errors = [] } = await store.askMember<Status>(url, 'maintenance/status', {});
    const alarm = /alarm:(\w+)/.exec(errors.join())?.[1];
    if (alarm !== undefined) throw new StoreRefusal(`it has raised the ${alarm} alarm`);
    if (failure !== undefined) throw failure;
    return undefined;
  };
  for (const untilMs = performance.now() + waitMs; ; await delay(POLL_MS)) {
    try {
      // kubelab cannot repair the members of an external etcd, so one responding member is enough.
      await Promise.all((members.length === 0 ? [await store.connect()] : store.urls).map(check));
      return undefined;
    } catch (error) {
      if (error instanceof StoreRefusal || performance.now() > untilMs) return errorMessage(error);
    }
    const states = await lab.driver.status(lab);
    const failing = members.find(({ name }) => states.get(name)?.state === 'restarting');
    if (failing !== undefined) return `${failing.name} is crash-looping`;
  }
}

/**
 * Rebuilds etcd from the saved objects. This kills etcd and its clients, and the caller must restart them.
 *
 * Pods and nodes are copied from the current etcd data, not from the save, so that the reset afterwards only
 * terminates the pods that differ from the save. Returns false if they could not be read from any etcd
 * member.
 *
 * The new revisions are higher than any that a client may have seen. All earlier revisions count as
 * compacted.
 */
export async function renewStore(
  lab: OpenLab,
  store: StoreGateway,
  saved: { readonly objects: Objects; readonly revision: number },
  fault: string,
): Promise<boolean> {
  const { plan, driver } = lab;
  const members = membersOf(plan, 'etcd');
  if (!describeLab(plan).canRebuildEtcd)
    throw new Error(
      `etcd is not working (${fault}), and a reset cannot rebuild etcd if it runs in pods or is not kubelab's own`,
    );
  const last = await lastRenewal(lab);
  const remains = last?.isDone === false ? undefined : await remainsOf(store);
  const afterRevision =
    Math.max(saved.revision, last?.revision ?? 0, remains?.revision ?? 0) + REVISIONS_BEYOND;
  // Leave out Events, because they need an etcd lease. The reset writes them later.
  const replaced = remains === undefined ? [EVENTS] : [EVENTS, PODS, NODES];
  const objects = [...saved.objects].filter(([key]) => !replaced.some((prefix) => key.startsWith(prefix)));
  const keys = [...objects, ...(remains?.objects ?? [])].map(([key, { value }]) => ({
    key: Buffer.from(key, 'latin1'),
    value: Buffer.from(value, 'base64'),
  }));
  const { writeStoreOfKeys } = await import('@kubelab/etcd-lite/store-of-keys');
  await noteRenewal(lab, { revision: afterRevision, isDone: false });
  for (const kind of ['controller-manager', 'apiserver', 'etcd'] as const)
    for (const member of membersOf(plan, kind)) await driver.kill(lab, member);
  const initialCluster = members.map((member) => `${member.name}=https://${inside(member, 'peer')}`);
  for (const member of members)
    await driver.replaceEtcdData(lab, member, (folder) =>
      writeStoreOfKeys(folder, { keys, afterRevision, name: member.name, initialCluster, token: plan.name }),
    );
  await noteRenewal(lab, { revision: afterRevision, isDone: true });
  return remains !== undefined;
}

/**
 * Reads the pods and nodes from the etcd member with the highest revision. It uses serializable reads,
 * because they work even if etcd is full or has no quorum.
 */
async function remainsOf(store: StoreGateway): Promise<StoreCopy | undefined> {
  const reading = store.urls.map(async (url) => {
    const copy = new StoreCopy({ ask: (path, body) => store.askMember(url, path, body) });
    for (const prefix of [PODS, NODES]) await copy.read(prefix, { serializable: true });
    return copy;
  });
  const copies = (await Promise.allSettled(reading)).flatMap((one) =>
    one.status === 'fulfilled' ? [one.value] : [],
  );
  // Skip copies without any objects. They come from etcd members that lost their data and restarted empty.
  return copies.filter(({ objects }) => objects.size > 0).toSorted((a, b) => b.revision - a.revision)[0];
}
