/**
 * Finds the MTU of a Compose lab from kubelab 0.8.0 or earlier, which did not record it. Compose may already
 * have replaced the network, but a node's engine has stored the MTU with its own bridge.
 */
import { USUAL_MTU } from '../drivers/docker/core/engine.ts';
import { docker } from '../drivers/docker/engine.ts';
import { runHelper } from '../drivers/docker/objects.ts';
import type { OwnContainer } from '../drivers/docker/own-container.ts';

const READ = `[ ! -e "$0" ] || grep -ao 'driver.mtu":"[0-9]*' "$0" || [ $? = 1 ]`;

/** Returns undefined if the lab had the usual MTU, or has its MTU without `docker-compose.mtu.yml`. */
export async function formerMtu(
  { filter, image }: OwnContainer,
  actual: number,
): Promise<string | undefined> {
  const list = async (kind: string, label: string) =>
    (await docker(kind, 'ls', '--quiet', ...filter, `--filter=label=com.docker.compose.${label}`)).trim();

  // Since 2.31, Compose labels a network with a hash, and replaces it if its files describe another one.
  if (actual < USUAL_MTU && (await list('network', 'config-hash')) !== '') return undefined;
  const volume = await list('volume', 'volume=node-1');
  if (volume === '') return undefined;

  const options = ['--network=none', `--volume=${volume}:/node:ro`, '--entrypoint=sh'];
  const found = await docker(
    ...runHelper(),
    ...options,
    image,
    '-c',
    READ,
    '/node/docker/network/files/local-kv.db',
  );
  const mtu = Math.min(...(found.match(/\d+/g) ?? []).map(Number));
  return mtu < USUAL_MTU ? String(mtu) : undefined;
}
