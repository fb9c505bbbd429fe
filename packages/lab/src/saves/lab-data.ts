/**
 * Finds a lab's data: what pods wrote to volumes that outlive them, and the static pod manifests. Every command
 * that copies, restores or deletes data starts here.
 */
import { createHash } from 'node:crypto';
import { dirname, join } from 'node:path';
import {
  HOST_PATH_RECORDS,
  type HostPathRecord,
  hostPathKind,
  KEPT_FILES,
  MANIFESTS,
  VOLUME_USERS,
  type VolumeUser,
} from '@kubelab/api/node-data';
import { mountsWithin } from '@kubelab/component-base/remove-tree';
import { type NodeFiles, type Place, runAt } from '../drivers/volume-archive.ts';
import { atEach, HANDLE } from './claim-files.ts';
import {
  dataPaths,
  type DeclaredPath,
  excludedFrom,
  isKept,
  isOfHost,
  type NodeLayout,
  normalPath,
} from './core/data-folders.ts';
import { type FolderState, HostFolder } from './host-folder.ts';

/** Prints the entries of a folder of volumes, the manifests, the kubelet's records and the users of volumes. */
const SURVEY = `list() {
  names=$(ls -A "$1/" 2>&1) && printf '%s\\n' "$names" && return
  case $names in *'No such file or directory') ;; *) echo "$names" >&2; exit 2 ;; esac
}
list "$0"
[ -n "$1" ] || exit 0
printf '\\0'; list "$1"; printf '\\0'
list "\${0%/*}/${HOST_PATH_RECORDS}" >/dev/null
for file in "\${0%/*}"/${HOST_PATH_RECORDS}/*.json; do [ ! -e "$file" ] || cat "$file" || exit 2; done
printf '\\0'
grep -hs '}$' "\${0%/*}"/pods/*/${VOLUME_USERS}/*
exit 0`;
/** Writes a record durably, unless the kubelet has written one. */
const ADD_RECORD = `[ ! -e "$0" ] || exit 0
mkdir -p "\${0%/*}" && printf '%s\\n' "$1" >"$0.new" && sync "$0.new" && mv "$0.new" "$0" && sync -f "$0"`;
/** A record is passed as one argument, which Linux limits to 128 KiB. A larger folder is kept as a whole. */
const ENTRIES_BYTES_MAX = 64 * 1024;

/** The data on one node, or in the shared folder. */
export class PlaceData {
  /** The place, with `isEmpty` set if it has no volumes of the built-in storage classes. */
  readonly place: Place;
  readonly handles: readonly string[];
  readonly records: readonly HostPathRecord[];
  readonly users: readonly VolumeUser[];
  readonly #hasManifests: boolean;
  readonly #declared: readonly string[];
  #opened: Promise<OpenNode> | undefined;

  constructor(place: Place, survey: string, declared: readonly DeclaredPath[]) {
    const [volumes = [], manifests = [], records = [], users = []] = survey
      .split('\0')
      .map((part) => part.split('\n').filter(Boolean));
    this.place = { ...place, isEmpty: volumes.length === 0 };
    this.handles = volumes.filter((name) => HANDLE.test(name));
    this.records = records.map((line) => JSON.parse(line) as HostPathRecord);
    this.users = users.map((line) => JSON.parse(line) as VolumeUser);
    this.#hasManifests = manifests.some((name) => place.node?.ownManifests.includes(name) === false);

    const canHaveData = place.node?.hasContainers === true;
    const here = canHaveData ? declared.filter(({ node = place.name }) => node === place.name) : [];
    this.#declared = here.map(({ path }) => path);
  }

  /** Returns the folders and files that exist and hold data, apart from the built-in volumes. */
  async folders(): Promise<(readonly [HostFolder, FolderState])[]> {
    if (this.records.length + this.#declared.length === 0 && !this.#hasManifests) return [];
    const node = await this.open();
    const hasManifests = this.#hasManifests && !isOfHost(node.layout, MANIFESTS);
    const paths = [...dataPaths(node.layout, this.#declared), ...(hasManifests ? [MANIFESTS] : [])];

    return atEach(paths, async (path) => {
      await node.requireVisible(path);
      const folder = node.folder(path);
      const state = await folder.describe();
      // The kubelet records the target of a link, once a pod mounts it.
      return state === undefined || state === 'linked' ? [] : [[folder, state] as const];
    });
  }

  get hasManifests(): boolean {
    return this.#hasManifests;
  }

  open(): Promise<OpenNode> {
    const { node } = this.place;
    if (node === undefined) throw new Error(`${this.place.name} is not a node`);
    this.#opened ??= node
      .open()
      .then((files) => withRealMounts(this.place, files))
      .then((files) => new OpenNode(this, files, node.ownManifests));
    return this.#opened;
  }

  /** Records a path that was restored, so that it counts as data before any pod has mounted it. */
  async addRecord(folder: HostFolder): Promise<void> {
    const { path } = folder;
    if (path === MANIFESTS || this.records.some((record) => record.path === path)) return;
    const name = `${createHash('sha256').update(path).digest('hex')}.json`;
    // No pod is known to have written these files, so a reset to an earlier save must keep them.
    const entries = await folder.entries();
    const fits = Buffer.byteLength(JSON.stringify(entries)) <= ENTRIES_BYTES_MAX;
    const record: HostPathRecord = { path, before: fits ? entries : ['.'] };
    const file = join(dirname(this.place.path), HOST_PATH_RECORDS, name);
    await runAt(this.place, ['sh', '-c', ADD_RECORD, file, JSON.stringify(record)]);
  }
}

/** DATA-1: the kubelet records real paths, but a host mount's path may lead through a symbolic link. */
async function withRealMounts(place: Place, files: NodeFiles): Promise<NodeFiles> {
  const { via, hostMounts, mountInfo } = files;
  if (hostMounts.length === 0 || mountInfo === '') return files;

  const real = await runAt({ ...place, via }, ['realpath', '-mz', '--', ...hostMounts.map(normalPath)]);
  return { ...files, hostMounts: [...hostMounts, ...real.split('\0').filter(Boolean)] };
}

const NETWORK_TYPE =
  / - (nfs4?|cifs|smb3|ceph|9p|virtiofs|lustre|fuse\.(sshfs|glusterfs|ceph-fuse|rclone|s3fs)) /;

/** DATA-1: the files of a share that was mounted by hand are outside the lab, like those of a host mount. */
function networkShares(mountInfo: string): string[] {
  const lines = mountInfo.split('\n').filter((line) => NETWORK_TYPE.test(line));
  // The node's own folders, such as /etc/kubernetes, can reach it through such a file system too.
  return mountsWithin(lines.join('\n'), '').filter((point) => point !== '' && hostPathKind(point) !== 'node');
}

class OpenNode {
  readonly layout: NodeLayout;
  readonly #place: Place;
  readonly #files: NodeFiles;

  constructor({ place, records }: PlaceData, files: NodeFiles, ownManifests: readonly string[]) {
    const mountPoints = mountsWithin(files.mountInfo, '').filter((point) => point.length > 1);
    const hostMounts = [...files.hostMounts, ...networkShares(files.mountInfo)];
    this.layout = { records, hostMounts, mountPoints, ownManifests };
    this.#place = place;
    this.#files = files;
  }

  /** `others` are further paths to leave alone. */
  folder(path: string, others: readonly string[] = []): HostFolder {
    const stored = isKept(this.layout, path)
      ? { root: join(dirname(this.#place.path), KEPT_FILES), rest: path }
      : this.#files.locate(path);
    const excluded = [
      ...excludedFrom(this.layout, path),
      ...others.filter((each) => each.startsWith(`${path}/`)),
    ];
    return new HostFolder({ node: this.#place.name, path, via: this.#files.via, ...stored, excluded });
  }

  async requireVisible(path: string): Promise<void> {
    const isOnRoot = !this.layout.mountPoints.some((point) => `${path}/`.startsWith(`${point}/`));
    if (!isOnRoot || isKept(this.layout, path) || (await this.#files.hides?.(path)) !== true) return;
    const { name } = this.#place;
    throw new Error(`cannot read ${path} on ${name} while that node is not running: start it first`);
  }
}

export function findData(places: readonly Place[], declared: readonly DeclaredPath[]): Promise<PlaceData[]> {
  return atEach(places, async (place) => {
    const words = ['sh', '-c', SURVEY, place.path, place.node?.manifests ?? ''];
    return [new PlaceData(place, place.isEmpty === true ? '' : await runAt(place, words), declared)];
  });
}

/** What a place would lose with its node or lab. Folders without any file do not count. */
export interface StoredData {
  readonly place: string;
  readonly handles: readonly string[];
  readonly paths: readonly string[];
}

export async function listData(
  places: readonly Place[],
  declared: readonly DeclaredPath[],
): Promise<StoredData[]> {
  return atEach(await findData(places, declared), async (data) => {
    const paths = (await data.folders()).flatMap(([{ path }, { hasNoFiles }]) => (hasNoFiles ? [] : path));
    return [{ place: data.place.name, handles: data.handles, paths }];
  });
}
