import { existsSync } from 'node:fs';
import { findProgram } from '../../packages/lab/src/tools.ts';

/** Returns the reason why lessons cannot run with the `netns` driver on this machine, or false. */
export async function lessonsUnavailable(): Promise<string | false> {
  if (process.getuid?.() !== 0) return 'needs root for network namespaces';
  if (!['/usr/sbin/dockerd', '/usr/bin/dockerd'].some(existsSync)) return 'dockerd is not installed';
  for (const tool of ['kubectl', 'busybox', 'jq', 'curl'])
    if ((await findProgram(tool)) === undefined) return `${tool} is not installed`;
  return false;
}
