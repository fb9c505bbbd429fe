/**
 * Makes `wget -T` work in the toolbox image. Debian 12 and Ubuntu 22.04 build BusyBox without
 * FEATURE_WGET_TIMEOUT. In such a build, wget writes through a null pointer when it is given -T
 * (https://github.com/mirror/busybox/issues/124).
 */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { tryRun } from '@kubelab/lab/processes';

/**
 * The file name of the BusyBox copy that the applets link to. BusyBox requires its own file name to start
 * with "busybox".
 */
export const APPLETS_PROGRAM = 'busybox-applets';

/**
 * New names for BusyBox applets. BusyBox's applet table is sorted, so each new name must sort at the same
 * position as the old one.
 */
const RENAMED: Readonly<Record<string, string>> = { busybox: 'busybo~', wget: 'wge~' };

/**
 * Returns the files that replace wget with the script `wget.sh`, keyed by their paths in the image. Returns
 * no files if this BusyBox supports `-T`.
 *
 * The BusyBox shell may run its built-in wget without searching PATH, which would bypass the script. The
 * files therefore include a copy of BusyBox in which the `wget` and `busybox` applets are renamed.
 */
export async function wgetFiles(busybox: string, applets: readonly string[]): Promise<Map<string, Buffer>> {
  // Without the help text, wget is replaced by the script, which works with any BusyBox.
  const help = (await tryRun(['/bin/sh', '-c', '"$0" wget --help 2>&1 || true', busybox])) ?? '';
  if (!applets.includes('wget') || help.includes('-T SEC')) return new Map();
  const program = await readFile(busybox);
  const tableAt = program.indexOf(applets.join('\0'));
  if (tableAt >= 0) program.write(applets.map((name) => RENAMED[name] ?? name).join('\0'), tableAt);
  return new Map([
    [`bin/${APPLETS_PROGRAM}`, program],
    ['bin/wget', await readFile(join(import.meta.dirname, 'wget.sh'))],
  ]);
}
