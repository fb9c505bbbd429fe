import { mkdtempSync, rmSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** A new folder for the logs of a lab that is about to be removed. It stays, and is named, only if a test of this file fails. */
export function folderForLogs(lab: string): string {
  const folder = mkdtempSync(join(tmpdir(), `kubelab-logs-${lab}-`));
  process.once('exit', (code) => {
    if (code === 0) rmSync(folder, { recursive: true, force: true });
    else writeSync(2, `the logs of lab "${lab}" are kept in ${folder}\n`);
  });
  return folder;
}
