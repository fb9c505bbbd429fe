/** Finds out whether a lab's disk is full, and what fills it. */
import { statfs } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { describeLab } from '../core/description.ts';
import { membersOf } from '../core/plan.ts';
import type { OpenLab } from '../drivers/driver.ts';
import { run } from '../run.ts';
import { type NodeFiles, nodeFilesOf, podOfLogs, type PodOnNode } from './node-script.ts';

/** etcd needs this much for a new segment of its write-ahead log. */
export const FREE_BYTES_MIN = 8 << 20;

export interface FullDisk {
  /** The lab's folder, or undefined for the disk on which the container engine keeps the lab's volumes. */
  readonly folder: string | undefined;
  /** What has run out. All amounts have this unit. */
  readonly unit: 'bytes' | 'inodes';
  readonly total: number;
}

export interface DiskUser {
  /**
   * `emptyDir`, `logs` and `layer` belong to `pod`. `files` are a node's other files, such as `hostPath`
   * volumes.
   */
  readonly kind: 'emptyDir' | 'logs' | 'layer' | 'volume' | 'images' | 'files' | 'save' | 'cache' | 'folder';
  readonly amount: number;
  /** On `node`, if that is set, and otherwise on this machine. */
  readonly path: string;
  readonly node?: NodeFiles;
  readonly pod?: PodOnNode | undefined;
}

type Space = Record<'blocks' | 'bavail' | 'bsize' | 'files' | 'ffree', number>;

/** Returns undefined if there is enough space. */
export async function findFullDisk(lab: OpenLab): Promise<FullDisk | undefined> {
  const own = shortageOf(await statfs(lab.folder.path), lab.folder.path);
  if (own !== undefined || !describeLab(lab.plan).keepsDataInVolumes) return own;

  const [node] = await nodeFilesOf(lab);
  const words = (await node?.run('stat -f -c "%b %a %S %c %d" "$data"'))?.split(' ') ?? [];
  const [blocks = 0, bavail = 0, bsize = 0, files = 0, ffree = 0] = words.map(Number);
  return shortageOf({ blocks, bavail, bsize, files, ffree }, undefined);
}

function shortageOf(
  { blocks, bavail, bsize, files, ffree }: Space,
  folder: string | undefined,
): FullDisk | undefined {
  // Some file systems, such as Btrfs for inodes, report a total of zero.
  if (blocks > 0 && bavail * bsize < FREE_BYTES_MIN) return { folder, unit: 'bytes', total: blocks * bsize };
  return files > 0 && ffree === 0 ? { folder, unit: 'inodes', total: files } : undefined;
}

/** `du` fails if a file is deleted while it runs, and still prints the sum. */
const MEASURE = `unit=$1 && shift
measure() { [ ! -e "$2" ] || printf '%s\\t%s\\t%s\\t%s\\n' "$1" "$(du -sx $unit "$2" 2>/dev/null | cut -f1)" "$3" "$2"; }
`;

const MEASURE_NODE = `${MEASURE}
for logs in "$data"/log/pods/*_*_*; do
  folders_of "\${logs##*_}" | while read -r kind path; do measure $kind "$path" "\${logs##*/}"; done
done
for each in "$data"/* "$data"/kubelet/* "$data"/kubelet/volumes/*; do
  case \${each#"$data"/} in
    kubelet | kubelet/pods | kubelet/volumes | log | cni | stage) ;;
    kubelet/volumes/*) measure volume "$each" ;;
    containerd | docker | crio) measure images "$each" ;;
    *) measure files "$each" ;;
  esac
done
[ -z "$1" ] || for each in "\${data%/*}"/shared-volumes/*; do measure volume "$each"; done`;

const MEASURE_HOST = `${MEASURE}
while [ $# -gt 0 ]; do measure "$1" "$2" && shift 2; done`;

/** Lists what the lab keeps on this disk, the largest first. `saves` are the folders of its saves. */
export async function diskUsers(
  lab: OpenLab,
  { folder, unit }: FullDisk,
  saves: readonly string[] = [],
): Promise<DiskUser[]> {
  const { runtime } = describeLab(lab.plan);
  const option = unit === 'bytes' ? '-k' : '--inodes';
  const parse = (text: string) => text.split('\n').flatMap((line) => parseUser(line, unit) ?? []);

  const onNodes = (await nodeFilesOf(lab)).map(async (node, index) => {
    const users = parse(await node.run(MEASURE_NODE, option, index === 0 ? 'with shared volumes' : ''));
    // The runtime's folder also holds the writable layers, and Docker's holds the logs.
    const isInRuntime = ({ kind, path }: DiskUser) => kind === 'layer' || path.startsWith('/var/lib/docker/');
    const ofPods = users.filter(isInRuntime).reduce((sum, { amount }) => sum + amount, 0);
    const isRuntime = ({ kind, path }: DiskUser) => kind === 'images' && basename(path) === runtime;
    return users.map((user) => ({
      ...user,
      node,
      amount: user.amount - (isRuntime(user) ? ofPods : 0),
    }));
  });

  const own = lab.folder;
  const etcd = membersOf(lab.plan, 'etcd').map(({ name }) => own.data(name));
  const paths = [
    ...saves.map((path) => ['save', path]),
    ['cache', own.imageCache],
    ...[join(own.path, 'logs'), ...etcd].map((path) => ['folder', path]),
  ].flat();
  const onHost =
    folder === undefined ? '' : await run(['sh', '-c', MEASURE_HOST, 'sh', option, ...paths], '');

  const users = [...(await Promise.all(onNodes)).flat(), ...parse(onHost)];
  return users.toSorted((a, b) => b.amount - a.amount);
}

function parseUser(line: string, unit: FullDisk['unit']): DiskUser | undefined {
  const [kind, count, owner = '', path] = line.split('\t');
  if (path === undefined) return undefined;

  const amount = Number(count) * (unit === 'bytes' ? 1024 : 1);
  return { kind: kind as DiskUser['kind'], amount, path, pod: podOfLogs(owner) };
}

/** Returns the path of the largest file in a folder on a node. Names that cannot be printed are skipped. */
export async function largestFile({ node, path }: DiskUser): Promise<string | undefined> {
  const script = `find "$1" -xdev -type f ! -path '*[[:cntrl:]]*' -printf '%k %p\\n' | sort -n | tail -n 1`;
  return /^\d+ (.+)/.exec((await node?.run(script, path)) ?? '')?.[1];
}
