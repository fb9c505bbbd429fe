import { stat, statfs } from 'node:fs/promises';

/** The usage of a volume. A driver may only know some of the values. */
export interface VolumeUsage {
  /** The volume's name in the pod's spec. */
  readonly name: string;
  readonly claim?: string | undefined;
  readonly availableBytes?: number | undefined;
  readonly capacityBytes?: number | undefined;
  readonly usedBytes?: number | undefined;
  readonly inodesFree?: number | undefined;
  readonly inodes?: number | undefined;
  readonly inodesUsed?: number | undefined;
}

export type UsageFigures = Omit<VolumeUsage, 'name' | 'claim'>;

/** Returns the usage of the file system that contains a folder, or undefined for a block device. */
export async function diskFigures(path: string) {
  try {
    if (!(await stat(path)).isDirectory()) return undefined;
    const { bsize, blocks, bavail, bfree, files, ffree } = await statfs(path);
    return {
      availableBytes: bavail * bsize,
      capacityBytes: blocks * bsize,
      usedBytes: (blocks - bfree) * bsize,
      inodesFree: ffree,
      inodes: files,
      inodesUsed: files - ffree,
    };
  } catch {
    // A volume whose usage is unknown, such as a stale NFS mount, is left out of the metrics.
    return undefined;
  }
}
