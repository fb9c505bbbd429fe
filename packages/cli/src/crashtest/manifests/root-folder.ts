/**
 * Builds the operator's view of the file system: the host's file system, plus the pod's volumes at their
 * mount paths. No mount points are created on the host.
 */
import {
  closeSync,
  existsSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  realpathSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { homedir } from 'node:os';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { isAtOrBelow } from '@kubelab/api/node-data';
import { attempt } from '@kubelab/component-base';
import type { Launch } from '@kubelab/crashtest';

export interface Mount {
  readonly source: string;
  readonly target: string;
  readonly isReadOnly?: boolean | undefined;
}

/** The operator sees an empty folder at each of these paths, as it would in a container. */
const PRIVATE = ['/tmp', '/run', '/var/run'];
const READ_ONLY = ['/etc', '/run'];
/** Linux's flag for opening a path without permission to read it. Node.js has no constant for it. */
const O_PATH = 0o10000000;

/**
 * Resolves symlinks, such as /var/run. If the path does not exist, its longest existing prefix is resolved.
 */
function canonical(path: string): string {
  // A path that this user cannot resolve is hidden by the operator's own mount.
  return attempt(() => realpathSync(path)) ?? join(canonical(dirname(path)), basename(path));
}

/**
 * Creates mount points in the empty folder `root`, and returns the mounts in fstab format. The host paths in
 * `needed` stay visible, even if a volume or a `PRIVATE` folder would hide them.
 */
export function buildRoot(root: string, volumes: readonly Mount[], needed: readonly string[]): string {
  const mounts = new Map(volumes.map((mount) => [canonical(mount.target), mount]));
  const own = [...new Set([...PRIVATE.map(canonical), ...mounts.keys()])];
  const ofHost = (path: string): Mount => ({
    source: path,
    target: path,
    isReadOnly: READ_ONLY.some((one) => isAtOrBelow(path, one)),
  });
  // A path that cannot be examined is not reused as a mount point.
  const isFolder = (path: string) => attempt(() => statSync(path).isDirectory());
  const hasMountPoint = (path: string) =>
    mounts.has(path) && isFolder(path) === isFolder(mounts.get(path)?.source ?? '');
  const hostPaths: string[] = [];
  // Recreates a host folder under `root`, entry by entry. This allows adding a mount point that the folder
  // lacks, without creating anything on the host.
  const mirror = (folder: string) => {
    mkdirSync(join(root, folder), { recursive: true });
    // A folder that this user cannot list looks empty to the operator.
    for (const entry of attempt(() => readdirSync(folder, { withFileTypes: true })) ?? []) {
      const path = join(folder, entry.name);
      if (own.includes(path)) continue;
      if (entry.isSymbolicLink()) symlinkSync(readlinkSync(path), join(root, path));
      else if (own.some((one) => isAtOrBelow(one, path) && !hasMountPoint(one))) mirror(path);
      else if (existsSync(path)) hostPaths.push(path);
    }
  };
  mirror('/');
  for (const path of PRIVATE.map(canonical)) mkdirSync(join(root, path), { recursive: true });
  for (const path of needed.filter(existsSync).map(canonical))
    if (own.some((one) => isAtOrBelow(path, one)) && !own.some((one) => isAtOrBelow(one, path)))
      hostPaths.push(path);
  for (const path of hostPaths) mounts.set(path, ofHost(path));

  const sorted = [...mounts].sort(([a], [b]) => a.length - b.length);
  const escaped = (path: string) =>
    path.replace(/[\s\\#]/g, (one) => `\\${one.charCodeAt(0).toString(8).padStart(3, '0')}`);
  const mountInfo = readFileSync('/proc/self/mountinfo', 'utf8').split('\n');
  const lines = sorted.map(([target, { source, isReadOnly }]) => {
    const [outer = '/', { source: folder } = { source: root }] =
      sorted.findLast(([other]) => other !== target && isAtOrBelow(target, other)) ?? [];
    const point = join(folder, relative(outer, target));
    if (!existsSync(point)) mkdirSync(isFolder(source) ? point : dirname(point), { recursive: true });
    if (!existsSync(point)) writeFileSync(point, '');
    // A read-only bind mount is a remount, which fails in a user namespace if it would drop a restriction of
    // the host's mount.
    const options = isReadOnly ? `,ro,nosuid,nodev${isNoexec(source, mountInfo) ? ',noexec' : ''}` : '';
    return `${escaped(source)} ${escaped(join(root, target))} none rbind${options} 0 0\n`;
  });
  return lines.join('');
}

/** Reports whether the path is on a `noexec` mount. `mountInfo` has the lines of /proc/self/mountinfo. */
function isNoexec(path: string, mountInfo: readonly string[]): boolean {
  const file = openSync(path, O_PATH);
  // Some sandboxes have no fdinfo. If the answer is wrong, the mount fails and reports it.
  const info = attempt(() => readFileSync(`/proc/self/fdinfo/${file}`, 'utf8')) ?? '';
  closeSync(file);
  const id = /^mnt_id:\s*(\d+)/m.exec(info)?.[1];
  const options = mountInfo.find((line) => line.startsWith(`${id} `))?.split(' ')[5] ?? '';
  return options.split(',').includes('noexec');
}

/** Returns the host paths that the operator's command may depend on. */
export function neededPaths({ words, env: { HOME = '', PATH = '' } }: Launch): string[] {
  const named = words.map((word) => resolve(word.replace(/^-[\w-]+=/, ''))).filter(existsSync);
  const paths = [process.cwd(), homedir(), ...PATH.split(':'), ...named];
  // For a path such as /tmp/a/b/c, include all of /tmp/a. A program there may need nearby files, such as its
  // virtual environment.
  const surroundings = paths.flatMap((path) => /^\/tmp\/[^/]+/.exec(path) ?? []);
  return [HOME, '/etc/resolv.conf', ...paths, ...surroundings];
}
