/**
 * Links between the lab's bridge and nodes on other machines. Each link has a VXLAN device at both ends and
 * carries the traffic of one node. The lab's network is therefore a star, in which a remote node has an
 * address like any other node.
 */
import type { NodeLink } from '../../core/joining.ts';
import type { JoinedLab, LabPlan } from '../../core/plan.ts';
import { CommandError, ensureAll, failingWith, run } from '../../run.ts';
import { networkNames } from './network.ts';

/**
 * The VXLAN port that Linux and flannel use by default. Firewalls between the machines must allow traffic on
 * this port.
 */
const VXLAN_PORT = '8472';
/** The same MTU as the lab's other nodes. Packets that become too large when encapsulated are fragmented. */
const MTU = '1500';

export type LinkEnd = NonNullable<JoinedLab['link']>;

/** A `catch` handler for an `ip` command whose device or network namespace may not exist. */
export function ifNoLink(error: unknown): undefined {
  // "Invalid argument" means that only the namespace's file is left, as after the restart of a container.
  const noNamespace = /network namespace.*: (No such file|Invalid argument)/;
  return failingWith(/does not exist|Cannot find device|No such device/, noNamespace)(error);
}

const deviceOf = (vni: number) => `kubelab${vni}`;

/**
 * Creates a link's VXLAN device if it is missing. The device is created in the host's network namespace, so
 * that its encapsulated packets use the host's network, and is then moved to `namespace`.
 */
export async function ensureLink({ vni, remote }: LinkEnd, namespace: string, name: string): Promise<void> {
  if ((await run(['ip', '-n', namespace, 'link', 'show', name]).catch(ifNoLink)) !== undefined) return;
  const device = deviceOf(vni);
  const vxlan = ['type', 'vxlan', 'id', String(vni), 'dstport', VXLAN_PORT, 'remote', remote, 'nolearning'];
  try {
    await ensureAll([['ip', 'link', 'add', device, 'mtu', MTU, ...vxlan]]);
  } catch (error) {
    if (!(error instanceof CommandError) || !/Unknown device type|not supported/i.test(error.stderr))
      throw error;
    throw new Error('this kernel has no VXLAN support, which is needed to connect nodes on other machines', {
      cause: error,
    });
  }
  await run(['ip', 'link', 'set', device, 'netns', namespace]);
  if (name !== device) await run(['ip', '-n', namespace, 'link', 'set', device, 'name', name]);
}

/**
 * Creates a VXLAN device for each of `links` and attaches it to the lab's bridge. Deletes all other VXLAN
 * devices in the bridge's network namespace.
 */
export async function applyLinks(plan: LabPlan, links: readonly NodeLink[]): Promise<void> {
  const { switch: bridge } = networkNames(plan);
  const shown = await run(['ip', '-n', bridge, '-j', 'link', 'show', 'type', 'vxlan']);
  const present = (JSON.parse(shown.trim() === '' ? '[]' : shown) as { ifname?: string }[]).flatMap(
    ({ ifname }) => ifname ?? [],
  );
  const wanted = new Set(links.map(({ vni }) => deviceOf(vni)));
  for (const device of present)
    if (!wanted.has(device)) await run(['ip', '-n', bridge, 'link', 'delete', device]);
  for (const { vni, machine } of links) {
    await ensureLink({ vni, remote: machine }, bridge, deviceOf(vni));
    await run(['ip', '-n', bridge, 'link', 'set', deviceOf(vni), 'master', 'lab0', 'up']);
  }
}
