import { readdir, writeFile } from 'node:fs/promises';
import { ifMissing } from '@kubelab/component-base/errors';

const INTERFACES = '/proc/sys/net/ipv4/conf';

/**
 * Stops the node from sending ICMP redirects, also on future interfaces. The node routes between its own
 * pods, and a redirect would let them bypass it and its NetworkPolicies. IPv6 has no such setting, so pods
 * are set up to ignore those redirects.
 */
export async function stopRedirects(): Promise<void> {
  for (const name of await readdir(INTERFACES))
    await writeFile(`${INTERFACES}/${name}/send_redirects`, '0').catch(ifMissing);
}
