/** Finds out who is at the other end of a connection to the registry. */
import { readFile } from 'node:fs/promises';
import type { Socket } from 'node:net';
import { endianness, networkInterfaces } from 'node:os';
import { ifMissing } from '@kubelab/component-base/errors';
import { defaultGateway } from '@kubelab/component-base/host-address';
import { isInNetwork, parseIp, parseNetwork } from '@kubelab/component-base/ip';

/** `lab` is a node or a pod. */
export type Peer = 'owner' | 'lab' | 'stranger';

type Connection = Pick<Socket, 'localAddress' | 'localPort' | 'remoteAddress' | 'remotePort'>;

/** The kernel may skip a socket if others are closed while it lists them. */
const READS_MAX = 3;

const ownAddresses = () => Object.values(networkInterfaces()).flatMap((list) => list ?? []);
const isOwnAddress = (address: string) =>
  address.startsWith('127.') || ownAddresses().some((each) => each.address === address);

/** For a registry that runs on the user's machine, whose firewall lets only the lab connect from outside. */
export async function peerOnHost(connection: Connection, owners: readonly number[]): Promise<Peer> {
  const { remoteAddress } = connection;
  if (remoteAddress === undefined) return 'stranger';
  if (!isOwnAddress(remoteAddress)) return 'lab';

  for (let reads = 0; reads < READS_MAX; reads++)
    for (const file of ['/proc/net/tcp', '/proc/net/tcp6']) {
      const user = userOfPeer((await readFile(file, 'latin1').catch(ifMissing)) ?? '', connection);
      if (user !== undefined) return owners.includes(user) ? 'owner' : 'stranger';
    }
  return 'stranger';
}

/**
 * For a registry in a container. Every user of the host reaches it from the gateway, from outside the lab's
 * subnet, or, with rootless podman, from the container's own address.
 */
export async function peerInContainer({ remoteAddress = '' }: Connection): Promise<Peer> {
  const remote = parseIp(remoteAddress);
  if (remote === undefined || isOwnAddress(remoteAddress)) return 'stranger';

  const isNeighbor = ownAddresses().some(({ cidr }) => {
    const network = parseNetwork(cidr ?? '');
    return network !== undefined && isInNetwork(network, remote);
  });
  return isNeighbor && remoteAddress !== (await defaultGateway('IPv4')) ? 'lab' : 'stranger';
}

/** Returns the owner of the client's socket of an IPv4 connection, from a table such as `/proc/net/tcp`. */
export function userOfPeer(table: string, connection: Connection): number | undefined {
  const client = endpoint(connection.remoteAddress, connection.remotePort);
  const server = endpoint(connection.localAddress, connection.localPort);

  for (const line of table.split('\n').filter((each) => each.includes(client))) {
    const [, local = '', remote = '', , , , , user, , inode] = line.trim().split(/\s+/);
    // A socket that has been closed has no inode, and is listed as root's.
    if (unmapped(local) === client && unmapped(remote) === server && inode !== '0') return Number(user);
  }
  return undefined;
}

/** Formats an IPv4 address and a port as the kernel's table does. */
function endpoint(address = '', port = 0): string {
  const bytes = Buffer.from(address.split('.').map(Number));
  if (endianness() === 'LE') bytes.reverse();
  return `${bytes.toString('hex')}:${port.toString(16).padStart(4, '0')}`.toUpperCase();
}

/** Removes the prefix of an IPv4 address that an IPv6 socket uses, as Java's do. */
const unmapped = (text: string) => text.replace(/^0{16}(FFFF0000|0000FFFF)/, '');
