/**
 * Manages the Docker network `kind`. Each cluster joins it in addition to the private network on which its
 * members find each other.
 */
import { USUAL_MTU } from './core/engine.ts';
import { KIND_NETWORK } from './containers.ts';
import { docker, tryDocker } from './engine.ts';
import { MTU_OPTION, networkMtu } from './network.ts';
import { engineKind } from './probe.ts';

/** The subnet that kind derives from the network's name. */
const IPV6_SUBNET = 'fc00:f853:ccd:e793::/64';

/** Returns the reason why a new cluster with these nodes cannot join the network, or undefined if it can. */
export async function kindNetworkObstacle(nodes: readonly string[]): Promise<string | undefined> {
  if ((await engineKind()).isPodman) return 'the engine is podman';
  const containers = (await docker('ps', '--all', '--format', '{{.Names}}')).split('\n');
  const taken = nodes.find((node) => containers.includes(node));
  return taken === undefined ? undefined : `Docker already has a container named ${taken}`;
}

/**
 * Creates the Docker network named `kind`. It gets IPv6 if possible, because the kind tool would use this
 * network too. Like kind, kubelab never removes the network.
 */
export async function ensureKindNetwork(labNetwork: string): Promise<void> {
  const exists = async () => (await networkMtu(KIND_NETWORK)) !== undefined;
  if (await exists()) return;
  const mtu = (await networkMtu(labNetwork)) ?? USUAL_MTU;
  const create = ['network', 'create', '--opt', `${MTU_OPTION}=${mtu}`];
  // The engine may lack IPv6. Any other problem also fails the second attempt.
  await tryDocker(...create, '--ipv6', '--subnet', IPV6_SUBNET, KIND_NETWORK);
  if (await exists()) return;
  await docker(...create, KIND_NETWORK).catch(async (error: unknown) => {
    // Another cluster may have created it meanwhile.
    if (!(await exists())) throw error;
  });
}

export async function ipv4SubnetOf(network: string): Promise<string | undefined> {
  // Docker writes "Subnet", and podman "subnet".
  return /"subnet": *"([\d./]+)"/i.exec(await docker('network', 'inspect', network))?.[1];
}
