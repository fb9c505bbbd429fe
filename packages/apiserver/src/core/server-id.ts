import { createHash } from 'node:crypto';

const BASE32 = 'abcdefghijklmnopqrstuvwxyz234567';

export const hashOf = (text: string): string => `sha256:${createHash('sha256').update(text).digest('hex')}`;

/** Returns the label `apiserver_id_hash`. */
export const serverIdHash = (host: string): string => hashOf(serverId(host));

/** Returns a server's ID, which is half of a hash of the host name and the program name, in base 32. */
export function serverId(host: string): string {
  const hash = createHash('sha256');
  for (const part of [host, 'kube-apiserver']) hash.update(Buffer.of(0, part.length)).update(part);
  const bits = [...hash.digest().subarray(0, 16)].map((byte) => byte.toString(2).padStart(8, '0')).join('');
  const letters = bits.replaceAll(/.{1,5}/g, (group) =>
    BASE32.charAt(Number.parseInt(group.padEnd(5, '0'), 2)),
  );
  return `apiserver-${letters}`;
}
