import { mkdir, open, realpath, stat } from 'node:fs/promises';
import { dirname, join, relative, resolve } from 'node:path';
import { isAtOrBelow } from '@kubelab/api/node-data';
import { expecting, hasCode } from '@kubelab/component-base/errors';
import { VolumeError } from './volume-error.ts';

/** The usual sockets and folders of container runtimes. On a lab's node, they are the node's own. */
const RUNTIME_PATHS = [
  '/run/docker.sock',
  '/var/run/docker.sock',
  '/run/docker',
  '/run/containerd',
  '/run/crio',
  '/run/containers',
  '/var/lib/docker',
  '/var/lib/containerd',
];
/** A `netns` node can see this folder of the host. */
const PODMAN_FOLDER = '/var/lib/containers';

/**
 * Protects paths that no pod may access: those of the host's container engine, and kubelab's own folders.
 * Invariants
 *   HOSTPATH-1  only the real path is mounted, and never one inside a protected path; protected paths below
 *               it are hidden
 */
export interface HostPathGuard {
  /** Returns the real path to mount. Throws if the path is protected. */
  resolve(path: string): Promise<string>;
  /** Returns the protected paths below `path`. Each is hidden with an empty mount. */
  hiddenBelow(path: string): Promise<readonly string[]>;
  /**
   * Whether pods get an empty folder in place of this one. Many log collectors mount Docker's container logs.
   */
  isReplaced(path: string): boolean;
  /** Whether the node's own runtime may mount things in this folder. */
  reachesRuntime(path: string): boolean;
}

export function hostPathGuard(ownPaths: readonly string[], isRuntimePrivate = false): HostPathGuard {
  const guarded = [...(isRuntimePrivate ? [] : RUNTIME_PATHS), PODMAN_FOLDER, ...ownPaths];
  return {
    async resolve(path) {
      const real = await realPathOfExisting(path);
      for (const name of guarded) {
        const realGuarded = await realPathOfExisting(name);
        if ([resolve(path), real].some((candidate) => contains(realGuarded, candidate))) {
          throw new VolumeError(
            `hostPath ${path} is not allowed: ${name} is reserved for the host's container engine or kubelab`,
          );
        }
      }
      return real;
    },
    async hiddenBelow(path) {
      const reals = await Promise.all(
        guarded.map((name) => realpath(name).catch(expecting('ENOENT', 'ENOTDIR'))),
      );
      const below = reals.flatMap((real) => (real !== undefined && contains(path, real) ? [real] : []));
      // Skip paths that are inside another hidden path, because they need no separate mount.
      return [...new Set(below)].filter(
        (one) => !below.some((other) => other !== one && contains(other, one)),
      );
    },
    isReplaced: (path) => !isRuntimePrivate && resolve(path) === '/var/lib/docker/containers',
    reachesRuntime: (path) =>
      isRuntimePrivate && RUNTIME_PATHS.some((name) => contains(name, path) || contains(path, name)),
  };
}

/** Whether `inner` equals `outer` or is below it, after both are normalized. */
export function contains(outer: string, inner: string): boolean {
  return isAtOrBelow(resolve(inner), resolve(outer));
}

/** Resolves symlinks in the part of the path that exists, and appends the rest unchanged. */
async function realPathOfExisting(path: string): Promise<string> {
  const full = resolve(path);
  try {
    return await realpath(full);
  } catch (error) {
    if (!hasCode(error, 'ENOENT', 'ENOTDIR')) throw error;
    const parent = dirname(full);
    return parent === full ? full : join(await realPathOfExisting(parent), relative(parent, full));
  }
}

type Kind = 'Directory' | 'File' | 'Socket' | 'CharDevice' | 'BlockDevice';

/** Checks or creates the path, according to the volume's type. Upstream: `volume/hostpath`. */
export async function setUpHostPath(
  { path, type = '' }: { readonly path: string; readonly type?: string | undefined },
  guard: HostPathGuard,
): Promise<string> {
  const real = await guard.resolve(path);
  if ((type === '' || type === 'DirectoryOrCreate') && (await kindOf(real)) === undefined)
    await mkdir(real, { recursive: true, mode: 0o755 });
  if (type === '') return real;
  if (type === 'FileOrCreate' && (await kindOf(real)) === undefined)
    await (await open(real, 'a', 0o644)).close();
  const wanted = type.replace(/OrCreate$/, '');
  const found = await kindOf(real);
  if (found !== wanted)
    throw new VolumeError(`hostPath type check failed: ${path} is not a ${WORDS[wanted] ?? wanted}`);
  return real;
}

const WORDS: Readonly<Record<string, string>> = {
  Directory: 'directory',
  File: 'file',
  Socket: 'socket file',
  CharDevice: 'character device',
  BlockDevice: 'block device',
};

async function kindOf(path: string): Promise<Kind | undefined> {
  const info = await stat(path).catch(expecting('ENOENT', 'ENOTDIR'));
  if (info === undefined) return undefined; // it does not exist
  if (info.isDirectory()) return 'Directory';
  if (info.isSocket()) return 'Socket';
  if (info.isCharacterDevice()) return 'CharDevice';
  return info.isBlockDevice() ? 'BlockDevice' : 'File';
}
