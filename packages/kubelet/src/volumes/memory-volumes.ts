/** The size of an emptyDir with the medium `Memory`, which follows an in-place resize of its pod. */
import { statfs } from 'node:fs/promises';
import { basename } from 'node:path';
import { bytesOf } from '@kubelab/api';
import { ifMissing } from '@kubelab/component-base/errors';
import type { FieldContext } from '../core/field-ref.ts';
import { podLimit } from '../core/pod-cgroup.ts';
import { runCommand } from '../machine/commands.ts';
import { isMounted } from './pod-mounts.ts';

export interface VolumeResize {
  readonly shrinks: boolean;
  /** Throws if the volume holds more data than its new size. */
  readonly apply: () => Promise<unknown>;
}

/** Returns the smallest of `sizeLimit`, the pod's memory limit and the node's allocatable memory. */
export function memorySize(
  { pod, allocatable }: FieldContext,
  sizeLimit: string | number | undefined,
): number | undefined {
  const limits = [bytesOf(sizeLimit ?? 0), podLimit(pod, 'memory') ?? 0, allocatable.memoryBytes].filter(
    (bytes) => bytes > 0,
  );
  return limits.length === 0 ? undefined : Math.min(...limits);
}

/**
 * Returns the change that gives the tmpfs on `folder` the size `bytes`, if it needs one. The kernel is asked
 * for the current size, because the pod may have been resized while the kubelet was down.
 */
export async function volumeResize(
  folder: string,
  bytes: number | undefined,
): Promise<VolumeResize | undefined> {
  const now = await statfs(folder).catch(ifMissing);
  if (now === undefined || bytes === undefined) return undefined;

  const blocks = Math.ceil(bytes / now.bsize);
  if (blocks === now.blocks || !(await isMounted(folder))) return undefined;
  return {
    shrinks: blocks < now.blocks,
    async apply() {
      // `mount` would only report a bad option.
      const usedBytes = (now.blocks - now.bfree) * now.bsize;
      if (usedBytes > blocks * now.bsize)
        throw new Error(
          `failed to resize volume ${basename(folder)} to ${bytes} bytes: it holds ${usedBytes}`,
        );
      await runCommand('mount', ['-o', `remount,size=${bytes}`, folder]);
    },
  };
}
