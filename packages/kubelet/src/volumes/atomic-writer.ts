import {
  chmodSync,
  chownSync,
  lchownSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  renameSync,
  rmSync,
  symlinkSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join, normalize, relative } from 'node:path';
import { pathExists } from '@kubelab/component-base/path-exists';
import { removeTreeSync } from '@kubelab/component-base/remove-tree';
import { setFolderMode } from './ownership.ts';

export interface ProjectedFile {
  readonly content: Uint8Array;
  readonly mode: number;
  /** The owner; by default root. */
  readonly userId?: number | undefined;
}

/** The files of a volume that holds API data, such as a ConfigMap, keyed by relative path. */
export type Payload = ReadonlyMap<string, ProjectedFile>;

const DATA = '..data';

/**
 * Writes a payload atomically, so that readers see either all old or all new files. The files are in a
 * separate folder, to which the symlink `..data` points. A single rename replaces that symlink. The names in
 * the volume are symlinks through `..data`. Upstream: `volume/util/atomic_writer.go`.
 * The file system calls are synchronous: there are two dozen for each pod, and running one in a worker thread
 * costs several times as much as the call itself.
 * Invariants
 *   VOL-1  no path in a payload points outside the volume
 */
export function writeAtomically(folder: string, payload: Payload, groupId?: number): boolean {
  for (const path of payload.keys()) checkPath(path);
  const current = currentFolder(folder);
  if (current !== undefined && isSame(join(folder, current), payload)) {
    linkNames(folder, payload); // a crash may have interrupted the last write
    return false;
  }
  mkdirSync(folder, { recursive: true, mode: 0o755 });
  // Use the next number, and delete any folder with that name that a crash has left behind.
  const next = `..data-${Number(current?.split('-')[1] ?? 0) + 1}`;
  removeTreeSync(join(folder, next));
  // #region swap-files
  writePayload(join(folder, next), payload, groupId);
  const newLink = join(folder, '..data_tmp');
  rmSync(newLink, { force: true });
  symlinkSync(next, newLink);
  renameSync(newLink, join(folder, DATA));
  linkNames(folder, payload);
  // #endregion
  if (current !== undefined) removeTreeSync(join(folder, current));
  return true;
}

export function hasPayload(folder: string): boolean {
  return pathExists(join(folder, DATA));
}

function checkPath(path: string): void {
  const isInside = path !== '' && normalize(path) === path && !path.startsWith('/') && !path.startsWith('..');
  // VOL-1
  if (!isInside || path.split('/').includes('..')) throw new Error(`invalid path "${path}" in a volume`);
}

function currentFolder(folder: string): string | undefined {
  const link = join(folder, DATA);
  return lstatSync(link, { throwIfNoEntry: false }) === undefined ? undefined : readlinkSync(link);
}

function isSame(folder: string, payload: Payload): boolean {
  const entries = pathExists(folder) ? readdirSync(folder, { recursive: true, withFileTypes: true }) : [];
  const files = entries
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name));
  const isWanted = (file: string) => {
    const wanted = payload.get(relative(folder, file));
    return wanted !== undefined && readFileSync(file).equals(wanted.content);
  };
  return files.length === payload.size && files.every(isWanted);
}

function writePayload(folder: string, payload: Payload, groupId: number | undefined): void {
  mkdirSync(folder, { mode: 0o755 });
  setFolderMode(folder, 0o755, groupId);
  for (const [path, { content, mode, userId }] of payload) {
    const file = join(folder, path);
    if (path.includes('/')) mkdirSync(dirname(file), { recursive: true, mode: 0o755 });
    writeFileSync(file, content);
    if (userId !== undefined || groupId !== undefined) chownSync(file, userId ?? -1, groupId ?? -1);
    // If the volume has an fsGroup, make the files readable by that group.
    chmodSync(file, groupId === undefined ? mode : mode | 0o440);
  }
}

/**
 * Creates a symlink for the first segment of each path in the payload, and removes the symlinks that are no
 * longer needed.
 */
function linkNames(folder: string, payload: Payload): void {
  const wanted = new Map([...payload].map(([path, { userId }]) => [path.split('/')[0] ?? path, userId]));
  const entries = readdirSync(folder, { withFileTypes: true });
  const present = new Set(entries.map(({ name }) => name));
  for (const [name, userId] of wanted) {
    if (present.has(name)) continue;
    symlinkSync(join(DATA, name), join(folder, name));
    if (userId !== undefined) lchownSync(join(folder, name), userId, -1);
  }
  // Entries other than symlinks are mount points and sub-paths, which containers still use.
  for (const { name } of entries.filter((entry) => entry.isSymbolicLink())) {
    if (!name.startsWith('..') && !wanted.has(name)) unlinkSync(join(folder, name));
  }
}
