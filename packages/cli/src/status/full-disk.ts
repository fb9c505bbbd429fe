import { statfs } from 'node:fs/promises';

/** etcd needs this much for a new segment of its write-ahead log. */
const FREE_BYTES_MIN = 8 << 20;

/** Describes the problem if the folder's file system has run out of space or inodes. */
export async function fullDisk(folder: string): Promise<string | undefined> {
  const { blocks, bavail, bsize, files, ffree } = await statfs(folder);
  // Some file systems, such as Btrfs for inodes, report a total of zero.
  const lacksSpace = blocks > 0 && bavail * bsize < FREE_BYTES_MIN;
  if (!lacksSpace && (files === 0 || ffree > 0)) return undefined;
  return `The disk that holds ${folder} ${lacksSpace ? 'is full' : 'has no free inodes'}. Delete files that you no longer need.`;
}
