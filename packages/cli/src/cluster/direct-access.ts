/** Finds out whether this machine can connect to an address in a lab without forwarding a port. */
import { BlockList, isIP, isIPv6 } from 'node:net';
import { networkInterfaces } from 'node:os';
import type { DriverLab } from '@kubelab/lab';
import { engineKind } from '@kubelab/lab/docker';
import { describeLab } from '@kubelab/lab/plan';
import { canConnect } from '@kubelab/lab/processes';

const CONNECT_MS = 1000;

/** Whether the lab's network is in a virtual machine, or in the network namespace of a rootless engine. */
export async function isNetworkHidden({ plan }: Pick<DriverLab, 'plan'>): Promise<boolean> {
  const engine = describeLab(plan).needsEngine ? await engineKind() : undefined;
  return engine?.isInVm === true || engine?.isRootless === true;
}

/**
 * Makes a test connection, unless that would take the default route, where a VPN or a proxy may accept it.
 */
export async function canConnectDirectly(lab: DriverLab, host: string, port: number): Promise<boolean> {
  if (isIP(host) !== 0 && !isOnOwnSubnet(host) && (await isNetworkHidden(lab))) return false;
  return await canConnect({ host, port, timeout: CONNECT_MS });
}

function isOnOwnSubnet(ip: string): boolean {
  const familyOf = (address: string) => (isIPv6(address) ? 'ipv6' : 'ipv4');
  const subnets = new BlockList();
  for (const { address, cidr } of Object.values(networkInterfaces()).flatMap((all) => all ?? []))
    if (cidr !== null) subnets.addSubnet(address, Number(cidr.split('/')[1]), familyOf(address));
  return subnets.check(ip, familyOf(ip));
}
