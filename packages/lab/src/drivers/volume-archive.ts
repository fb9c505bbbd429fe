/** Packs and unpacks the files of volumes with GNU tar, for saves and backups. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { type FileHandle, open } from 'node:fs/promises';
import { text } from 'node:stream/consumers';

/** A folder that contains volumes. */
export interface Place {
  /**
   * The name that identifies this folder in archives and messages. It is either a node's name or `shared`.
   */
  readonly name: string;
  readonly path: string;
  /** A command prefix, such as `docker exec`, for running a command that can access the folder. */
  readonly via: readonly string[];
  /** True if the place is known to have no data, so that no process has to be started to read it. */
  readonly isEmpty?: boolean;
  /** Absent for the shared folder. */
  readonly node?: NodeAccess;
}

export interface NodeAccess {
  /** The folder of static pod manifests, as `Place.via` sees it. It is only listed there. */
  readonly manifests: string;
  /** The file names of the control plane's manifests, which are not data. */
  readonly ownManifests: readonly string[];
  /** The node's cgroup, if `Place.via` also sees those of other nodes. */
  readonly cgroup?: string;
  /** False if the node's pods run no programs, so that its host paths hold no data. */
  readonly hasContainers: boolean;
  open(): Promise<NodeFiles>;
}

/** Access to the file system of a node, which need not be running. */
export interface NodeFiles {
  readonly via: readonly string[];
  /** The paths at which the node mounts files of the host. */
  readonly hostMounts: readonly string[];
  /** The text of the node's `/proc/self/mountinfo`. Empty if `via` does not lead into the node's mounts. */
  readonly mountInfo: string;
  /** The node's `IMAGE_TREE`. Absent if `locate` leads only to the files that were written on the node. */
  readonly imageTree?: string;
  /** Returns the folder that stands for a part of the node's file system, and the rest of the path. */
  locate(path: string): { readonly root: string; readonly rest: string };
  /** Reports whether the node has files at a path on its root file system that `via` cannot reach. */
  hides?(path: string): Promise<boolean>;
}

/** Writes these entries of the folder to a new archive. Options of tar may precede the entries. */
export async function pack(place: Place, entries: readonly string[], file: string): Promise<void> {
  await using archive = await open(file, 'wx', 0o600);
  const words = ['tar', '--numeric-owner', '--no-unquote', ...EXACT.create, '-C', place.path, '-cf', '-'];
  await runAt(place, [...words, ...entries], { output: archive });
}

/** Extracts these entries durably, or all if the list is empty. Creates the folder if it is missing. */
export async function unpack(place: Place, entries: readonly string[], file: string): Promise<void> {
  await using archive = await open(file);
  // New folders would inherit a setgid bit, which tar does not remove. If the archive has the folder itself,
  // tar restores its mode at the end.
  const script =
    'mkdir -p "$0" && chmod g-s "$0" && tar --numeric-owner --no-unquote -C "$0" -xpf - "$@" && sync -f "$0"';
  await runAt(place, ['sh', '-c', script, place.path, ...EXACT.extract, ...entries], { input: archive });
}

/** Runs a command with access to the folder, and returns its output. Variable assignments may precede it. */
export async function runAt(
  place: Place,
  words: readonly string[],
  { input, output }: { readonly input?: FileHandle; readonly output?: FileHandle } = {},
): Promise<string> {
  const [command = '', ...args] = [...place.via, 'env', 'LC_ALL=C', ...words];
  const child = spawn(command, args, { stdio: [input?.fd ?? 'ignore', output?.fd ?? 'pipe', 'pipe'] });
  const [said, messages] = [child.stdout, child.stderr].map(async (stream) =>
    stream === null ? '' : text(stream),
  );
  const [code] = (await once(child, 'close')) as [number | null];
  const lines = (await messages)?.split('\n').filter(Boolean) ?? [];
  const serious = lines.find((line) => !HARMLESS.test(line));
  if (code === 0 || (code === 1 && lines.length > 0 && serious === undefined)) return (await said) ?? '';
  throw new Error(`volume data (${place.name}): ${serious ?? `exit code ${code}`}`);
}

const XATTRS = [
  '--xattrs',
  '--xattrs-include=*',
  '--xattrs-exclude=security.selinux',
  '--xattrs-exclude=trusted.overlay.*',
  '--xattrs-exclude=user.overlay.*',
];
/**
 * With these options GNU tar preserves sparse files, and the extended attributes that are not specific to the
 * host.
 */
export const EXACT = { create: ['--format=posix', '--sparse', ...XATTRS], extract: XATTRS } as const;
/** Matches the tar warnings about sockets, and about changes, which the caller finds by comparing digests. */
const HARMLESS = /changed as we read it|removed before we read it|File shrank by|socket ignored/;
