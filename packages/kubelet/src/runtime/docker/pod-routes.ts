import { formatNetwork, parseNetwork } from '@kubelab/component-base/ip';
import type { ContainerInspectInfo } from 'dockerode';
import { runCommand } from '../../machine/commands.ts';

/**
 * Leaves only the gateway on the link of a new sandbox, as kubelab's CNI plugin does. The node then routes
 * the packets between its pods instead of bridging them, so its rules apply without br_netfilter.
 */
export async function routeThroughNode({ State, NetworkSettings }: ContainerInspectInfo): Promise<void> {
  const links = Object.values(NetworkSettings.Networks ?? {}).flatMap((network) => [
    { gateway: network.Gateway, subnet: parseNetwork(`${network.IPAddress}/${network.IPPrefixLen}`) },
    {
      gateway: network.IPv6Gateway,
      subnet: parseNetwork(`${network.GlobalIPv6Address}/${network.GlobalIPv6PrefixLen}`),
    },
  ]);
  const steps = links.flatMap(({ gateway, subnet }) =>
    subnet === undefined ? [] : [`route add ${gateway} dev eth0`, `route delete ${formatNetwork(subnet)}`],
  );
  if (steps.length === 0) return;

  const inSandbox = `--net=/proc/${State.Pid}/ns/net`;
  await runCommand('nsenter', [inSandbox, 'ip', '-batch', '-'], `${steps.join('\n')}\n`);
  // A redirect would let the pod bypass the node. For IPv4, the node sends none.
  if (links.some(({ subnet }) => subnet?.family === 'IPv6'))
    await runCommand('nsenter', [inSandbox, 'tee', '/proc/sys/net/ipv6/conf/eth0/accept_redirects'], '0');
}
