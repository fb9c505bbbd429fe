import { writeFile } from 'node:fs/promises';
import { splitList } from '@kubelab/component-base/ip';
import { hostNetwork } from '@kubelab/api/service-ports';
import { runTool } from './tools.ts';

/**
 * The label for the proxy's addresses on the interface. It lets the proxy leave other addresses unchanged,
 * and find its own after a restart.
 */
const LABEL = 'lb';

/**
 * IPv6 addresses cannot have labels, so the proxy recognizes the addresses that it added by their /128
 * prefix. It marks these addresses as deprecated, so that the node never uses them as source addresses.
 */
const IPV6_BITS = 128;

interface Link {
  readonly ifname: string;
  /** The hardware address. */
  readonly address: string;
  readonly addr_info: readonly {
    readonly local?: string;
    readonly label?: string;
    readonly prefixlen?: number;
    readonly family?: string;
  }[];
}

/**
 * Lists, adds and removes load balancer addresses on the network interface that has the node's own address.
 */
export function addressesOf(nodeIp: string) {
  const [ownIp] = splitList(nodeIp);
  const links = async () => JSON.parse(await runTool('ip', ['-j', 'address', 'show'])) as Link[];
  const ownLink = async () => {
    const link = (await links()).find(({ addr_info: list }) => list.some(({ local }) => local === ownIp));
    if (link === undefined) throw new Error(`no network interface has the address ${ownIp}`);
    return link;
  };
  return {
    async list() {
      const { ifname, addr_info: list } = await ownLink();
      return list.flatMap(({ local, label, family, prefixlen }) => {
        const isOurs =
          family === 'inet6' ? prefixlen === IPV6_BITS && local !== ownIp : label === `${ifname}:${LABEL}`;
        return local === undefined || !isOurs ? [] : [local];
      });
    },
    async add(address: string) {
      const { ifname, address: hardware } = await ownLink();
      const isIpv6 = address.includes(':');
      const words = ['address', 'replace', hostNetwork(address), 'dev', ifname];
      if (isIpv6) await runTool('ip', ['-6', ...words, 'nodad', 'preferred_lft', '0']);
      else await runTool('ip', [...words, 'label', `${ifname}:${LABEL}`]);
      // Announce the IP address, because neighbours may still have its previous owner's MAC address cached.
      // Setting the interface's MAC address to its current value makes the kernel announce all of the
      // interface's IP addresses. The MAC address is not read from /sys, because on a netns node /sys shows
      // the host's interfaces.
      const notify = isIpv6 ? `ipv6/conf/${ifname}/ndisc_notify` : `ipv4/conf/${ifname}/arp_notify`;
      await writeFile(`/proc/sys/net/${notify}`, '1');
      await runTool('ip', ['link', 'set', 'dev', ifname, 'address', hardware]);
    },
    async remove(address: string) {
      const { ifname } = await ownLink();
      await runTool('ip', ['address', 'delete', hostNetwork(address), 'dev', ifname]);
    },
  };
}
