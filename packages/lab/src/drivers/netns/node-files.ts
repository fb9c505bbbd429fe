/** Finds the files of a `netns` node, whose root file system `own-files.sh` builds. */
import { createHash } from 'node:crypto';
import { realpathSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { isAtOrBelow } from '@kubelab/api/node-data';
import { harmless } from '@kubelab/component-base/errors';
import { pathExists } from '@kubelab/component-base/path-exists';
import type { NodeFiles } from '../volume-archive.ts';

const OWN_ROOT = /^(\S+ ){4}\/ .* - overlay kubelab-node /m;
/** Each of these folders is a symbolic link on a node if it is one on the host: see `allowlist.sh`. */
const MAY_BE_LINK = /^\/(s?bin|home|lib(32|64|x32)?|media|mnt|opt|root|srv|tmp)(?=\/|$)/;
const BOOT_MS = 60_000;

/**
 * Returns the mount table of a running node. It waits until the node has its own root, because a command that
 * entered the node earlier would change the host's files.
 */
export async function ownMountsOf(node: string, firstProcess: () => Promise<string>): Promise<string> {
  const read = async () => readFile(`/proc/${await firstProcess()}/mountinfo`, 'utf8');
  for (const untilMs = performance.now() + BOOT_MS; performance.now() < untilMs; await delay(50)) {
    const mountInfo = (await read().catch(harmless('the node may be starting, so this is retried'))) ?? '';
    if (OWN_ROOT.test(mountInfo) && !mountInfo.includes(' /run/machine')) return mountInfo;
  }
  throw new Error(`${node} has not set up its file system: see "kubelab logs ${node}"`);
}

/** Finds the files of a node that is down in the upper layers of its overlays. */
export function storedFiles(data: string, hostMounts: readonly string[]): NodeFiles {
  const layerOf = (path: string) =>
    join(data, 'files', createHash('sha256').update(path).digest('hex').slice(0, 12));

  const locate = (path: string) => {
    for (let folder = path; folder !== '/'; folder = dirname(folder))
      if (pathExists(layerOf(folder))) return { root: layerOf(folder), rest: path.slice(folder.length) };
    return { root: isAtOrBelow(path, '/etc') ? data : join(data, 'files/root'), rest: path };
  };
  const realMounts = hostMounts.map((path) =>
    path.replace(MAY_BE_LINK, (top) => (pathExists(top) ? realpathSync(top) : top)),
  );
  return { via: [], hostMounts: [...hostMounts, ...realMounts], mountInfo: '', locate };
}
