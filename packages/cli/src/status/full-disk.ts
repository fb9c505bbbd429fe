/** Explains a full disk: what fills it, and a command that frees it although the disk is full. */
import { basename } from 'node:path';
import { errorMessage, harmless } from '@kubelab/component-base';
import { shellQuote } from '@kubelab/component-base/shell-quote';
import type { Explanation } from '@kubelab/inspect/why';
import type { OpenLab } from '@kubelab/lab';
import {
  type DiskUser,
  diskUsers,
  findFullDisk,
  type FullDisk,
  isDeletable,
  largestFile,
} from '@kubelab/lab/full-disk';
import { SaveFolder } from '@kubelab/lab/saves';
import { nameFlag } from '../core/text.ts';
import { asParagraph } from './lab-problem.ts';

const USERS_SHOWN = 3;
/** A lab that has less than this share of the disk is not what fills it. */
const SHARE_MIN = 0.1;

/** Returns undefined if the lab's disk has enough space. */
export async function explainFullDisk(lab: OpenLab): Promise<Explanation | undefined> {
  const disk = await findFullDisk(lab);
  if (disk === undefined) return undefined;

  const evidence: string[] = [];
  const saves = await savesByFolder(lab);
  const users = await diskUsers(lab, disk, [...saves.keys()]).catch((error: unknown) => {
    evidence.push(`cannot measure the lab's files: ${errorMessage(error)}`);
    return undefined;
  });
  for (const user of users?.slice(0, USERS_SHOWN) ?? [])
    evidence.push(`${amountText(disk, user.amount)}: ${describe(user, saves)}`);

  const subject =
    disk.folder === undefined ? "The container engine's disk" : `The disk that holds ${disk.folder}`;
  const state = `${subject} ${disk.unit === 'bytes' ? 'is full' : 'has no free inodes'}, so etcd and the pods cannot write.`;
  const own = users?.reduce((sum, { amount }) => sum + amount, 0) ?? 0;
  const share = users
    ? ` The lab uses about ${amountText(disk, own)} of ${amountText(disk, disk.total)}.`
    : '';

  const [largest] = users ?? [];
  const remedy =
    largest && own >= disk.total * SHARE_MIN
      ? await remedyFor(largest, saves, nameFlag(lab.plan))
      : undefined;
  const ofEngine = disk.folder === undefined ? ' `docker system df` shows what the engine keeps.' : '';
  const general = `Delete files that you no longer need.${ofEngine}`;
  return { cause: 'disk-full', answer: state + share, evidence, next: remedy ?? general };
}

/** Returns the explanation as one paragraph. */
export async function fullDisk(lab: OpenLab): Promise<string | undefined> {
  const found = await explainFullDisk(lab);
  if (found === undefined) return undefined;

  const largest = found.evidence.length === 0 ? [] : [`Largest: ${found.evidence[0]}.`];
  return asParagraph(found, ...largest);
}

type SaveNames = ReadonlyMap<string, string>;

async function savesByFolder({ folder }: OpenLab): Promise<SaveNames> {
  const saves = new SaveFolder(folder.images);
  const names = new Map<string, string>();
  for (const name of await saves.names()) {
    const save = await saves.read(name).catch(harmless('"kubelab saves" reports a damaged save'));
    if (save !== undefined) names.set(saves.dataOf(save), name);
  }
  return names;
}

function amountText({ unit }: FullDisk, amount: number): string {
  if (unit === 'inodes') return `${amount} files`;
  return amount < 1e10 ? `${Math.round(amount / 1e6)} MB` : `${Math.round(amount / 1e9)} GB`;
}

function describe({ kind, path, node, pod }: DiskUser, saves: SaveNames): string {
  const ofPod = `of pod ${pod?.namespace}/${pod?.name} on ${node?.name}`;
  return {
    emptyDir: `the emptyDir volume "${basename(path)}" ${ofPod}`,
    logs: `the logs ${ofPod}`,
    layer: `the files in a container ${ofPod}`,
    volume: `the persistent volume ${basename(path)}`,
    images: `the images and containers of ${node?.name}`,
    files: `hostPath volumes or other files of ${node?.name}`,
    save: `the save "${saves.get(path)}"`,
    cache: 'the image cache',
    folder: path,
  }[kind];
}

async function remedyFor(user: DiskUser, saves: SaveNames, lab: string): Promise<string | undefined> {
  const { kind, path, node, pod } = user;
  if (pod !== undefined && isDeletable(pod))
    return (
      `Run \`kubelab evict ${pod.name} -n ${pod.namespace}${lab}\`, which deletes the pod and these files. ` +
      'If a workload recreates the pod, fix it or scale it to 0.'
    );
  if (kind === 'save')
    return `If you no longer need it, run \`kubelab saves --delete ${saves.get(path)}${lab}\`.`;
  if (kind === 'cache') return 'Run `kubelab cache --clear`. Images are then downloaded again.';

  const file = kind === 'images' ? undefined : await largestFile(user);
  if (file === undefined) return undefined;
  const onNode = node?.isRunning === true ? `kubelab shell ${node.name}${lab} -- ` : '';
  return (
    `If you can do without its largest file, empty it with \`${onNode}truncate -s 0 ${shellQuote(file)}\`. ` +
    'Then stop the pod that writes it.'
  );
}
