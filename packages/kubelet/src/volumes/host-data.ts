/**
 * Records which `hostPath` and `local` volumes hold data, so that saves and backups find it after its pod is
 * gone. If the node's root file system is temporary, it also moves that data into the kubelet's folder.
 */
import { createHash } from 'node:crypto';
import { lstat, mkdir, opendir, readdir, readFile, stat, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import {
  ADDED_SYSTEM_FILES,
  canWriteTo,
  HOST_PATH_RECORDS,
  type HostPathRecord,
  hostPathKind,
  IMAGE_TREE,
  isAtOrBelow,
  KEPT_FILES,
  NODE_STATE,
  recordedEntries,
  VOLUME_USERS,
  type VolumeUser,
} from '@kubelab/api/node-data';
import type { Clock, Logger } from '@kubelab/component-base';
import { makeFolder, replaceFile } from '@kubelab/component-base/durable-files';
import { expecting, harmless, ifMissing } from '@kubelab/component-base/errors';
import { pathExists } from '@kubelab/component-base/path-exists';
import { mountsWithin } from '@kubelab/component-base/remove-tree';
import type { PodObject } from '../core/types.ts';
import { namesIn, readState } from '../files.ts';
import { runCommand } from '../machine/commands.ts';

/**
 * The root file system of a `netns` node consists of several overlays with this source. If it is temporary,
 * it also has folders from `files/root` in the node's data folder.
 */
const NODE_ROOT = / - overlay kubelab-node |^(\S+ ){3}\S*\/files\/root(\/\w+) \2 /;
/** Copies the entry `$1` of the folder `$0` into the folder `$2`. The other arguments are options of tar. */
const COPY = `set -o pipefail && entry=$1 to=$2 && shift 2 && mkdir -p "$to"
exact='--numeric-owner --xattrs --xattrs-include=user.* --xattrs-include=security.capability'
set -f
tar $exact --sparse --format=posix --anchored --no-wildcards --no-unquote "$@" -C "$0" -cf - "$entry" |
  tar $exact -C "$to" -xpf - && sync -f "$to"`;

const CHECK_MS = 5000;

export class HostData {
  readonly #rootDir: string;
  readonly #isRootTemporary: boolean;
  readonly #imageTree: string;
  /** Changes run one at a time, because the paths of different pods can be nested. */
  #last: Promise<unknown> = Promise.resolve();
  /** The errors of the paths that could not be moved or mounted. Only overlapping volumes are blocked. */
  readonly #failures = new Map<string, unknown>();

  constructor(rootDir: string, isRootTemporary: boolean, imageTree = IMAGE_TREE) {
    this.#rootDir = rootDir;
    this.#isRootTemporary = isRootTemporary;
    this.#imageTree = imageTree;
  }

  /**
   * Notes that a pod uses a volume that outlives it. `path` is the volume's real path, if a user chose it.
   */
  async use(pod: PodObject, volume: string, path: string | undefined): Promise<void> {
    const isWritable = () => canWriteTo(pod.spec, volume);
    // The control plane's folders are the node's own state, wherever its manifests put them.
    const isControlPlane = pod.metadata.annotations?.['kubelab.dev/member'] !== undefined;
    if (isControlPlane) {
      if (path === undefined || hostPathKind(path) === 'node' || !isWritable()) return;
    } else if (path !== undefined && !(await this.#inTurn(() => this.#record(path, isWritable())))) return;

    const user: VolumeUser = { uid: pod.metadata.uid, path, ...(isControlPlane && { isControlPlane }) };
    const folder = join(this.#rootDir, 'pods', user.uid, VOLUME_USERS);
    const text = `${JSON.stringify(user)}\n`;
    // A restarted kubelet prepares the volumes of running pods again, which must work on a full disk.
    if ((await readState(join(folder, volume))) === text) return;
    await mkdir(folder, { recursive: true });
    await writeFile(join(folder, volume), text);
  }

  /** Keeps checking on a temporary root, because a reset or a restore can add data that no pod mounts. */
  async run(
    { clock, log }: { readonly clock: Clock; readonly log: Logger },
    signal: AbortSignal,
  ): Promise<void> {
    do {
      const warn = (err: unknown) => log.warn('failed to keep the data of host paths', { err });
      await this.mountKept().catch(warn);
      for (const error of this.#failures.values()) warn(error);
      if (this.#isRootTemporary) await clock.sleep(CHECK_MS, signal).catch(harmless('the loop ends'));
    } while (this.#isRootTemporary && !signal.aborted);
  }

  /** Mounts the kept files at their paths, and moves recorded data that is still on a temporary root. */
  mountKept(): Promise<void> {
    return this.#inTurn(async () => {
      const folder = join(this.#rootDir, HOST_PATH_RECORDS);
      const files = (await namesIn(folder)).filter((name) => name.endsWith('.json'));
      const records = await Promise.all(files.map((name) => readRecord(join(folder, name))));

      // Parents come first, because a parent's mount also provides its children.
      const inOrder = records.flatMap((each) => each ?? []).toSorted((a, b) => a.path.length - b.path.length);
      this.#failures.clear();
      for (const record of inOrder)
        if (!this.#failures.keys().some((failed) => isAtOrBelow(record.path, failed)))
          await this.#tryKeep(record);
    });
  }

  #inTurn<T>(change: () => Promise<T>): Promise<T> {
    const result = this.#last.then(change);
    this.#last = result.catch(harmless('the caller of this change gets the error'));
    return result;
  }

  /** Records the path if it holds data. Returns false if it is part of the node. */
  async #record(path: string, isWritable: boolean): Promise<boolean> {
    const kind = hostPathKind(path);
    if (kind === 'node') return false;
    this.#requireKept(path);
    const known = await readRecord(this.#fileOf(path));
    if (known !== undefined && !(known.isReadOnly && isWritable)) return true;

    const entries = await entriesOf(path);
    if (entries === undefined) return false;
    const hasSystemFiles = known === undefined && kind === 'system' && (await this.#hasSystemFiles(path));
    const canSplit = async () => pathExists(this.#imageTree) && (await stat(path)).isDirectory();
    // A pod that only reads such a folder wants the system's files, as with `/etc/ssl/certs`.
    if (hasSystemFiles && !(isWritable && (await canSplit()))) return false;

    const record: HostPathRecord = {
      path,
      ...(isWritable ? { before: recordedEntries(entries) } : { before: ['.'], isReadOnly: true }),
      ...(known?.isKept && { isKept: true }),
      ...(hasSystemFiles && { hasSystemFiles }),
    };
    await this.#write(record);
    await this.#tryKeep(record);
    this.#requireKept(path);
    return true;
  }

  /** On a machine that does not list the files of its image, any file may be the operating system's. */
  async #hasSystemFiles(path: string): Promise<boolean> {
    if (ADDED_SYSTEM_FILES.some((own) => isAtOrBelow(own, path) || isAtOrBelow(path, own))) return true;

    const listed = pathExists(this.#imageTree) ? this.#imageTree + path : path;
    const info = await lstat(listed).catch(expecting('ENOENT', 'ENOTDIR'));
    if (info?.isDirectory() !== true) return info !== undefined;
    for await (const entry of await opendir(listed, { recursive: true }))
      if (!entry.isDirectory()) return true;
    return false;
  }

  #requireKept(path: string): void {
    for (const [failed, error] of this.#failures)
      if (isAtOrBelow(path, failed) || isAtOrBelow(failed, path)) throw error;
  }

  async #tryKeep(record: HostPathRecord): Promise<void> {
    await this.#keep(record).catch((error: unknown) => this.#failures.set(record.path, error));
  }

  async #keep(record: HostPathRecord): Promise<void> {
    const { path, isKept = false } = record;
    // A copy would hide the system files of the node's next image.
    if (record.hasSystemFiles) return;
    const copy = join(this.#rootDir, KEPT_FILES, path);
    if (isKept ? !pathExists(copy) : !this.#isRootTemporary || !pathExists(path)) return;
    const table = await mountTable();
    if (!isOnRoot(table, path)) return;

    // Other mounts and the node's own folders stay where they are, and are mounted into the copy.
    const nested = outermost(
      [...mountsWithin(table, path), ...NODE_STATE.filter((each) => pathExists(each))],
      path,
    );
    if (!isKept) {
      const excluded = nested.map((each) => `--exclude=./${basename(path)}${each.slice(path.length)}`);
      await runCommand('bash', [
        '-c',
        COPY,
        dirname(path),
        `./${basename(path)}`,
        dirname(copy),
        ...excluded,
      ]);
      await this.#write({ ...record, isKept: true });
    }

    for (const each of nested)
      if ((await readRecord(this.#fileOf(each)))?.isKept !== true)
        await bind(each, join(this.#rootDir, KEPT_FILES, each));
    await bind(copy, path);
  }

  async #write(record: HostPathRecord): Promise<void> {
    await makeFolder(join(this.#rootDir, HOST_PATH_RECORDS));
    await replaceFile(this.#fileOf(record.path), `${JSON.stringify(record)}\n`);
  }

  #fileOf(path: string): string {
    return join(this.#rootDir, HOST_PATH_RECORDS, `${createHash('sha256').update(path).digest('hex')}.json`);
  }
}

async function bind(source: string, target: string): Promise<void> {
  const isFolder = (await stat(source)).isDirectory();
  await mkdir(isFolder ? target : dirname(target), { recursive: true });
  if (!pathExists(target)) await writeFile(target, '');
  await runCommand('mount', ['--rbind', source, target]);
}

const mountTable = () => readFile('/proc/self/mountinfo', 'utf8');

async function readRecord(file: string): Promise<HostPathRecord | undefined> {
  const text = await readFile(file, 'utf8').catch(ifMissing);
  return text === undefined ? undefined : (JSON.parse(text) as HostPathRecord);
}

/** Returns undefined for a socket or a device, which cannot be copied. */
async function entriesOf(path: string): Promise<string[] | undefined> {
  const info = await stat(path);
  if (info.isDirectory()) return readdir(path);
  if (!info.isFile()) return undefined;
  return info.size === 0 ? [] : ['.'];
}

/** Returns the paths below `folder` that are not below one of the others. */
function outermost(paths: readonly string[], folder: string): string[] {
  const inside = [...new Set(paths)].filter((path) => path !== folder && isAtOrBelow(path, folder));
  return inside.filter((path) => !inside.some((other) => other !== path && isAtOrBelow(path, other)));
}

/** Reports whether the innermost mount that contains the path is part of the root file system. */
export function isOnRoot(mountInfo: string, path: string): boolean {
  const { point, line } = innermostMount(mountInfo, path);
  return point === '/' || NODE_ROOT.test(line);
}

function innermostMount(mountInfo: string, path: string): { point: string; line: string } {
  let innermost = { point: '/', line: '' };
  for (const line of mountInfo.split('\n')) {
    const [point] = mountsWithin(line, '');
    if (point && isAtOrBelow(path, point) && isAtOrBelow(point, innermost.point)) innermost = { point, line };
  }
  return innermost;
}
