/**
 * Serves `/checkpoint`, which saves a running container's memory and files as an archive on the node. The
 * runtime does the work, with CRIU.
 */
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { errorMessage, rfc3339 } from '@kubelab/component-base';
import type { KubeletContext } from '../context.ts';
import { containerNamed, newestByName, type PodObject } from '../core/types.ts';
import { HttpError } from '../http-error.ts';

interface CheckpointDeps extends Pick<KubeletContext, 'runtime' | 'clock'> {
  /** The folder for the archives, which contain every secret that the container knows. */
  readonly checkpointDir: string;
}

/** Returns the path of the archive. */
export async function checkpoint(
  { runtime, clock, checkpointDir }: CheckpointDeps,
  pod: PodObject,
  container: string,
  query: URLSearchParams,
): Promise<string> {
  const { name, namespace, uid } = pod.metadata;
  const timeout = query.get('timeout') ?? '0';
  if (containerNamed(pod, container) === undefined)
    throw new HttpError(404, `container ${container} does not exist`);
  if (!/^\d+$/.test(timeout)) throw new HttpError(404, 'cannot parse value of timeout parameter');

  try {
    if (runtime.checkpointContainer === undefined)
      throw new Error('it needs containerd 2 or CRI-O, and CRIU');
    const record = newestByName((await runtime.listPods(uid)).containers).get(container);
    if (record?.state !== 'running') throw new Error(`container ${container} is not running`);

    const path = join(
      checkpointDir,
      `checkpoint-${name}_${namespace}-${container}-${rfc3339(clock.now())}.tar`,
    );
    await mkdir(checkpointDir, { recursive: true, mode: 0o700 });
    await runtime.checkpointContainer(record.id, path, Number(timeout));
    return path;
  } catch (error) {
    throw new HttpError(
      500,
      `checkpointing of ${namespace}/${name}/${container} failed (${errorMessage(error)})`,
    );
  }
}
