import { USUAL_MTU } from './core/engine.ts';
import { hasIpv6, memberCidrIpv6 } from '../../core/ip-family.ts';
import { failingWith, tryRun } from '../../run.ts';
import type { DriverLab } from '../driver.ts';
import { networkName } from './containers.ts';
import { docker, NO_SUCH_OBJECT } from './engine.ts';
import { labLabels } from './objects.ts';

export const MTU_OPTION = 'com.docker.network.driver.mtu';
/** The kernel disables IPv6 on an interface with a smaller MTU. */
const IPV6_MTU_MIN = 1280;
/** An address from a documentation range, used to look up the default route. No packet is sent to it. */
const EXAMPLE_ADDRESS = '198.51.100.1';

/**
 * Creates the lab's network. Its MTU is at most that of the default route, because a tunnel silently drops
 * larger packets.
 */
export async function ensureNetwork(lab: DriverLab): Promise<void> {
  const network = networkName(lab.plan);
  const [present, ofEngine, wayOut] = await Promise.all([
    networkMtu(network),
    networkMtu('bridge'),
    wayOutMtu(),
  ]);
  const smallest = Math.min(USUAL_MTU, ofEngine ?? USUAL_MTU, wayOut?.mtu ?? USUAL_MTU);
  const mtu = hasIpv6(lab.plan) ? Math.max(IPV6_MTU_MIN, smallest) : smallest;
  if (present !== undefined) {
    // If the network's MTU is too large, remove the network and recreate it. The removal fails if any of the
    // lab's containers is running. Stopped containers join the new network when they start.
    const ifInUse = failingWith(/active endpoints|is being used|in use/);
    if (present <= mtu || (await docker('network', 'rm', network).catch(ifInUse)) === undefined) return;
  }
  await docker(
    'network',
    'create',
    // Let the engine choose the IPv4 subnet. Specify the IPv6 subnet explicitly, because older engines cannot
    // choose one.
    ...(hasIpv6(lab.plan) ? ['--ipv6', '--subnet', memberCidrIpv6(lab.plan)] : []),
    ...(mtu < USUAL_MTU ? ['--opt', `${MTU_OPTION}=${mtu}`] : []),
    ...(await labLabels(lab)).flatMap((label) => ['--label', label]),
    network,
  );
}

/** Returns the MTU of an engine network, or undefined if the network does not exist. */
export async function networkMtu(name: string): Promise<number | undefined> {
  // podman accepts Docker's MTU option, but reports it as `mtu`.
  const format = `{{or (index .Options "${MTU_OPTION}") (index .Options "mtu")}}`;
  const text = await docker('network', 'inspect', '--format', format, name).catch(
    failingWith(NO_SUCH_OBJECT),
  );
  return text === undefined ? undefined : Number(text) || USUAL_MTU;
}

/** Returns the interface and MTU of this machine's default route. Only available on Linux. */
export async function wayOutMtu(): Promise<{ readonly device: string; readonly mtu: number } | undefined> {
  // The machine may be offline or have no `ip`. Without an answer, the engine's own MTU applies.
  const route = (await tryRun(['ip', 'route', 'get', EXAMPLE_ADDRESS])) ?? '';
  const device = /\bdev (\S+)/.exec(route)?.[1];
  if (device === undefined) return undefined;
  // The same applies if the device has just disappeared.
  const link = (await tryRun(['ip', 'link', 'show', 'dev', device])) ?? '';
  const mtu = /\bmtu (?:lock )?(\d+)/.exec(`${route} ${link}`)?.[1];
  return mtu === undefined ? undefined : { device, mtu: Number(mtu) };
}
