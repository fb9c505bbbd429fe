import { readFile, rm } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';

/** kubectl caches a server's API versions for six hours, and would keep requesting one that a reset has removed. */
export async function forgetDiscovery(kubeconfig: string): Promise<void> {
  const host = /https:\/\/([^\s"'/]+:\d+)/.exec(await readFile(kubeconfig, 'utf8').catch(() => ''))?.[1];
  if (host === undefined) return;
  const cache = process.env.KUBECACHEDIR || join(homedir(), '.kube/cache');
  const folder = join(cache, 'discovery', host.replaceAll(/[^\w.]/g, '_'));
  await rm(folder, { recursive: true, force: true }).catch(() => undefined);
}
