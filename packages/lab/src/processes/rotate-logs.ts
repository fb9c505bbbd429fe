/** Limits the log files of members that run as processes of this machine. */
import { closeSync, ftruncateSync, openSync, readdirSync, readSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathExists } from '@kubelab/component-base/path-exists';

const BYTES_MAX = 10 << 20;
/** Room for the lines that are written after the file was measured. */
const SPARE_BYTES = 1 << 20;

/**
 * Moves the newest `bytesMax` of each larger log to `NAME.log.1`. Processes keep their logs open, so this
 * works like logrotate's `copytruncate`, and a line that is written at the same moment can be lost.
 */
export function rotateLogs(folder: string, bytesMax = BYTES_MAX): void {
  if (!pathExists(folder)) return;
  for (const name of readdirSync(folder).filter((each) => each.endsWith('.log'))) {
    const path = join(folder, name);
    const size = statSync(path, { throwIfNoEntry: false })?.size ?? 0;
    if (size <= bytesMax) continue;
    const buffer = Buffer.alloc(bytesMax + SPARE_BYTES);
    const file = openSync(path, 'r+');
    try {
      const length = readSync(file, buffer, { position: size - bytesMax });
      // Truncating first makes room for the copy on a full disk.
      ftruncateSync(file);
      writeFileSync(`${path}.1`, buffer.subarray(buffer.indexOf('\n') + 1, length), { mode: 0o600 });
    } finally {
      closeSync(file);
    }
  }
}
