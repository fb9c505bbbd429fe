/**
 * Records which `hostPath` and `local` volumes hold data, so that saves and backups find it after its pod is gone.
 * If the node's root file system is temporary, it also moves that data into the kubelet's folder.
 */
import { createHash } from 'node:crypto';
import { lstat, mkdir, opendir, readdir, readFile, stat, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import {
  canWriteTo,
  HOST_PATH_RECORDS,
  type HostPathRecord,
  hostPathKind,
  isAtOrBelow,
  KEPT_FILES,
  NODE_STATE,
  VOLUME_USERS,
  type VolumeUser,
} from '@kubelab/api/node-data';
import type { Clock, Logger } from '@kubelab/component-base';
import { makeFolder, replaceFile } from '@kubelab/component-base/durable-files';
import { harmless, ifMissing } from '@kubelab/component-base/errors';
import { pathExists } from '@kubelab/component-base/path-exists';
import { mountsWithin } from '@kubelab/component-base/remove-tree';
import type { PodObject } from '../core/types.ts';
import { namesIn, readState } from '../files.ts';
import { runCommand } from '../machine/commands.ts';

/** The root file system of a `netns` node consists of several overlays with this source. */
const NODE_OVERLAY = ' - overlay kubelab-node ';
/** Copies the entry `$1` of the folder `$0` into the folder `$2`. The other arguments are options of tar. */
const COPY = `set -o pipefail && entry=$1 to=$2 && shift 2 && mkdir -p "$to"
exact='--numeric-owner --xattrs --xattrs-include=user.* --xattrs-include=security.capability'
set -f
tar $exact --sparse --format=posix --anchored --no-wildcards "$@" -C "$0" -cf - "$entry" | tar $exact -C "$to" -xpf - && sync -f "$to"`;

const CHECK_MS = 5000;

export class HostData {
  readonly #rootDir: string;
  readonly #isRootTemporary: boolean;
  /** Changes run one at a time, because the paths of different pods can be nested. */
  #last: Promise<unknown> = Promise.resolve();
  /** The errors of the paths that could not be moved or mounted. Only overlapping volumes are blocked. */
  readonly #failures = new Map<string, unknown>();

  constructor(rootDir: string, isRootTemporary: boolean) {
    this.#rootDir = rootDir;
    this.#isRootTemporary = isRootTemporary;
  }

  /** Notes that a pod uses a volume that outlives it. `path` is the volume's real path, if a user chose it. */
  async use(pod: PodObject, volume: string, path: string | undefined): Promise<void> {
    // The control plane's folders are the node's own state, wherever its manifests put them.
    if (pod.metadata.annotations?.['kubelab.dev/member'] !== undefined) return;
    if (path !== undefined && !(await this.#inTurn(() => this.#record(path, canWriteTo(pod.spec, volume)))))
      return;

    const user: VolumeUser = { uid: pod.metadata.uid, path };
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
    if (pathExists(this.#fileOf(path))) return true;

    const before = await entriesOf(path);
    if (before === undefined) return false;
    if (kind === 'system' && !(isWritable && (before.length === 0 || (await isAddedFolder(path)))))
      return false;
    // A reader must get the folder that a later writer will get, so its path is moved now.
    if (!isWritable && !(this.#isRootTemporary && isOnRoot(await mountTable(), path))) return true;

    await this.#write({ path, before });
    await this.#tryKeep({ path, before });
    this.#requireKept(path);
    return true;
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

/**
 * Reports whether all files of a folder were created on this node, instead of coming from its image or its host.
 * Those are in the lower layer of an overlay, and existed before its upper layer.
 */
async function isAddedFolder(path: string): Promise<boolean> {
  const { point, line } = innermostMount(await mountTable(), path);
  if (!line.includes(' - overlay ') || !(await stat(path)).isDirectory()) return false;

  const layerMs = (await stat(point)).birthtimeMs;
  for await (const entry of await opendir(path, { recursive: true })) {
    if (entry.isDirectory()) continue;
    const file = await lstat(join(entry.parentPath, entry.name)).catch(ifMissing);
    if (file === undefined) continue;
    // A `netns` node copies the host's /etc at each start, and keeps only the modification times.
    const createdMs = Math.min(file.birthtimeMs, isAtOrBelow(path, '/etc') ? file.mtimeMs : Infinity);
    if (createdMs <= layerMs) return false;
  }
  return layerMs > 0;
}

/** Returns the paths below `folder` that are not below one of the others. */
function outermost(paths: readonly string[], folder: string): string[] {
  const inside = [...new Set(paths)].filter((path) => path !== folder && isAtOrBelow(path, folder));
  return inside.filter((path) => !inside.some((other) => other !== path && isAtOrBelow(path, other)));
}

/** Reports whether the innermost mount that contains the path is part of the root file system. */
export function isOnRoot(mountInfo: string, path: string): boolean {
  const { point, line } = innermostMount(mountInfo, path);
  return point === '/' || line.includes(NODE_OVERLAY);
}

function innermostMount(mountInfo: string, path: string): { point: string; line: string } {
  let innermost = { point: '/', line: '' };
  for (const line of mountInfo.split('\n')) {
    const [point] = mountsWithin(line, '');
    if (point && isAtOrBelow(path, point) && isAtOrBelow(point, innermost.point)) innermost = { point, line };
  }
  return innermost;
}
