import { execFile } from 'node:child_process';
import type { FileUsage } from '../core/runtime.ts';
import { namesIn } from '../files.ts';

/** Returns the disk usage of a folder and its contents in bytes, or 0 if it does not exist. */
export function diskUsage(path: string): Promise<number> {
  return new Promise((resolve, reject) => {
    execFile('du', ['-s', '-k', '-x', path], (error, output) => {
      // If files are deleted during the scan, `du` fails but still prints the total for the remaining files.
      // Without any total, the usage counts as 0, because an error would also block evictions for other
      // reasons.
      const kilobytes = Number.parseInt(output, 10);
      if (error?.code === 'ENOENT') reject(new Error('du is not installed: disk usage is not known'));
      else resolve(Number.isNaN(kilobytes) ? 0 : kilobytes * 1024);
    });
  });
}

/** Measures the folder of a container's log. Its inodes are the folder and its entries. */
export async function logUsage(folder: string): Promise<FileUsage> {
  return { usedBytes: await diskUsage(folder), inodesUsed: 1 + (await namesIn(folder)).length };
}
