import { readFile, writeFile } from 'node:fs/promises';
import { ifMissing } from '@kubelab/component-base/errors';
import { HOST_NAMES, hostAddress, isInImage } from '@kubelab/component-base/host-address';

const HOSTS = '/etc/hosts';

/**
 * Adds the host's names to the node's /etc/hosts, which the ingress controller and `hostNetwork` pods use
 * too.
 */
export async function addHostNames(): Promise<void> {
  const address = await hostAddress();
  if (address === undefined) return;

  const line = `${address}\t${HOST_NAMES.join(' ')}\n`;
  const text = (await readFile(HOSTS, 'utf8').catch(ifMissing)) ?? '';
  if (text.includes(line)) return;

  // A container's engine rewrites the file at each start. A `netns` node starts with the line, unless the
  // user has removed it, or edited the file before kubelab added it. There it must precede the host's own
  // entries.
  if (isInImage()) await writeFile(HOSTS, `\n${line}`, { flag: 'a' });
  else await writeFile(HOSTS, line + text);
}
