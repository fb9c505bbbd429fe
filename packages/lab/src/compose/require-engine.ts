import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { ANY_ENGINE, PODMAN_REFUSED, USE_DOCKER, USE_ROOTFUL } from '../core/engine.ts';

/** What a container can tell of its engine without a socket. */
interface Inside {
  /** podman puts this file into every container. */
  readonly hasContainerEnv: boolean;
  /** The text of `/proc/self/uid_map`. */
  readonly uidMap: string;
}

/** Why nodes cannot run in the engine of this container, with the way out. Pure. */
export function refusalInside({ hasContainerEnv, uidMap }: Inside): string | undefined {
  if (hasContainerEnv) return `${PODMAN_REFUSED}: ${USE_DOCKER}`;
  const isRootsOwn = uidMap.trim() === '' || /^\s*0\s+0\s/.test(uidMap);
  if (isRootsOwn) return undefined;
  return `the engine is rootless or remaps users, and kubelab's nodes need the machine's own root: ${USE_ROOTFUL}`;
}

/** Ends `init`, and with it the start of all other services, in an engine that cannot run nodes. */
export async function requireEngine(): Promise<void> {
  if (process.env[ANY_ENGINE] === '1') return;
  const refusal = refusalInside({
    hasContainerEnv: existsSync('/run/.containerenv'),
    uidMap: await readFile('/proc/self/uid_map', 'utf8').catch(() => ''),
  });
  if (refusal === undefined) return;
  // A line of JSON with a stack would be lost in the output of Compose.
  process.stderr.write(`Error: ${refusal}. Other ways are in docs/machines.md.\n`);
  process.exit(1);
}
