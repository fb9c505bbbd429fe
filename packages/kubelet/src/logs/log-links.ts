/**
 * The symlinks in `/var/log/containers`, whose names contain the pod name, namespace, container name and
 * container id.
 */
import { mkdir, readdir, rm, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { errorMessage, type Logger } from '@kubelab/component-base';
import { containerLogPath } from '../core/names.ts';
import type { ContainerRecord, Runtime } from '../core/runtime.ts';

const FILE_NAME_BYTES_MAX = 255;

export function linkFolder(podDir: string): string {
  return join(podDir, '../containers');
}

/**
 * Returns the symlink name `<pod>_<namespace>_<container>-<id>.log`, which log collectors parse. Long names
 * are truncated, as in Kubernetes.
 */
export function linkName({ pod, name, id }: ContainerRecord): string {
  const whole = `${pod.name}_${pod.namespace}_${name}-${id}`;
  return `${whole.slice(0, FILE_NAME_BYTES_MAX - '.log'.length)}.log`;
}

/**
 * Wraps a runtime that writes log files, so that a container's symlink is created when it starts, and removed
 * before its log is. `LogFiles` corrects the folder periodically, so an error here does not fail the call.
 */
export function linkingLogs(runtime: Runtime, podDir: string, log: Logger): Runtime {
  if (runtime.writesLogFiles !== true) return runtime;
  const folder = linkFolder(podDir);
  const link = async (id: string) => {
    const record = await runtime.containerStatus(id);
    await mkdir(folder, { recursive: true });
    await symlink(containerLogPath(podDir, record), join(folder, linkName(record)));
  };
  const unlink = async (id: string) => {
    for (const name of await readdir(folder)) if (name.endsWith(`-${id}.log`)) await rm(join(folder, name));
  };
  const failed = (error: unknown) => log.debug('failed to update a log link', { err: errorMessage(error) });
  // Inherit from the runtime instead of copying it, because a CRI runtime sets some of its properties only
  // after it has started.
  return Object.assign(Object.create(runtime) as Runtime, {
    async startContainer(id: string) {
      await runtime.startContainer(id);
      void link(id).catch(failed);
    },
    async removeContainer(id: string) {
      await unlink(id).catch(failed);
      await runtime.removeContainer(id);
    },
  });
}
