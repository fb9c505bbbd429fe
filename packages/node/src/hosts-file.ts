import { readFile, writeFile } from 'node:fs/promises';
import { ifMissing } from '@kubelab/component-base/errors';
import { HOST_NAMES, hostAddress, isInImage } from '@kubelab/component-base/host-address';
import { bind } from './prepare.ts';

const HOSTS = '/etc/hosts';
const OWN_COPY = '/run/kubelab-hosts';

/** Adds the host's names to the node's /etc/hosts, which the ingress controller and `hostNetwork` pods use too. */
export async function addHostNames(): Promise<void> {
  const address = await hostAddress();
  if (address === undefined) return;

  const line = `${address}\t${HOST_NAMES.join(' ')}\n`;
  const text = (await readFile(HOSTS, 'utf8').catch(ifMissing)) ?? '';
  if (text.includes(line)) return;
  // In a container, appending is safe, because the engine rewrites the file at each start. On a `netns` node,
  // a modified file would hide the host's file permanently, so a copy is mounted over it.
  if (isInImage()) return writeFile(HOSTS, `\n${line}`, { flag: 'a' });

  await writeFile(OWN_COPY, line + text);
  await bind(OWN_COPY, HOSTS);
}
