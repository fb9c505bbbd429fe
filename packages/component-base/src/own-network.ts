import { BlockList } from 'node:net';
import { networkInterfaces } from 'node:os';

/** In a container that is on several networks, this variable holds the IPv4 subnet of the lab's network. */
export const OWN_NETWORK = 'KUBELAB_OWN_NETWORK';

type Interfaces = ReturnType<typeof networkInterfaces>;

/**
 * Returns the interfaces on the lab's network (`own`), from which a component chooses its address. Also
 * returns the container's IPv4 addresses on other networks (`otherAddresses`).
 *
 * Interfaces are matched by subnet and not by name. The container engine may number them differently at each
 * start, so `eth0` can be on any network.
 */
export function ownInterfaces(
  all: Interfaces = networkInterfaces(),
  subnet = process.env[OWN_NETWORK],
): { readonly own: Interfaces; readonly otherAddresses: readonly string[] } {
  if (!subnet) return { own: all, otherAddresses: [] };
  const [first = '', bits] = subnet.split('/');
  const network = new BlockList();
  network.addSubnet(first, Number(bits));
  const own = Object.entries(all).filter(([, list]) => list?.some(({ address }) => network.check(address)));
  const otherAddresses = Object.entries(all)
    .flatMap(([name, list = []]) => (/^eth\d+$/.test(name) ? list : []))
    .filter(({ address, family }) => family === 'IPv4' && !network.check(address))
    .map(({ address }) => address);
  return { own: Object.fromEntries(own), otherAddresses };
}
