import { execFile } from 'node:child_process';

/** Returns the disk usage of a folder and its contents in bytes, or 0 if it does not exist. */
export function diskUsage(path: string): Promise<number> {
  return new Promise((resolve, reject) => {
    execFile('du', ['-s', '-k', '-x', path], (error, output) => {
      // If files are deleted during the scan, `du` fails but still prints the total for the remaining files.
      // Without any total, the usage counts as 0, because an error would also block evictions for other reasons.
      const kilobytes = Number.parseInt(output, 10);
      if (error?.code === 'ENOENT') reject(new Error('du is not installed: disk usage is not known'));
      else resolve(Number.isNaN(kilobytes) ? 0 : kilobytes * 1024);
    });
  });
}
