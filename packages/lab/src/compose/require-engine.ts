import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { ifMissing } from '@kubelab/component-base/errors';
import { ANY_ENGINE, PODMAN_REFUSED, USE_DOCKER, USE_ROOTFUL } from '../drivers/docker/core/engine.ts';

/**
 * The facts about the container engine that are visible from inside a container, without access to the
 * engine's socket.
 */
interface Inside {
  /** podman puts this file into every container. */
  readonly hasContainerEnv: boolean;
  /** The text of `/proc/self/uid_map`. */
  readonly uidMap: string;
}

/** Returns why this container's engine cannot run nodes, and how to fix that. Pure. */
export function refusalInside({ hasContainerEnv, uidMap }: Inside): string | undefined {
  if (hasContainerEnv) return `${PODMAN_REFUSED}: ${USE_DOCKER}`;
  const isRootsOwn = uidMap.trim() === '' || /^\s*0\s+0\s/.test(uidMap);
  if (isRootsOwn) return undefined;
  return `Compose is not supported on an engine that is rootless or remaps users: use "./kubelab up" if it is rootless, or ${USE_ROOTFUL}`;
}

/**
 * Returns why the engine of the current container cannot run nodes, or undefined if it can or the user has
 * disabled the check.
 */
export async function refusalOfEngine(env: NodeJS.ProcessEnv): Promise<string | undefined> {
  if (env[ANY_ENGINE] === '1') return undefined;
  return refusalInside({
    hasContainerEnv: existsSync('/run/.containerenv'),
    uidMap: (await readFile('/proc/self/uid_map', 'utf8').catch(ifMissing)) ?? '',
  });
}

/** The fields of the engine's `/info` that are used here. */
export interface EngineKind {
  readonly OperatingSystem?: string;
  readonly SecurityOptions?: readonly string[] | null;
}

/**
 * Returns a notice if the host network of the engine's containers is not that of the user's machine. Pure.
 */
export function nodePortNotice({ OperatingSystem = '', SecurityOptions }: EngineKind): string | undefined {
  const instead = 'To forward one, run "./kubelab open svc/NAME".';
  if (OperatingSystem.includes('Docker Desktop'))
    return `With Docker Desktop, node ports respond on localhost only if host networking is enabled in its settings. ${instead}`;
  if (SecurityOptions?.includes('name=rootless'))
    return `With a rootless engine, node ports do not respond on localhost. ${instead}`;
  return undefined;
}
