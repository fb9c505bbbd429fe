/** Finds the networks of this machine that use the addresses from which labs get their subnets. */
import { networkInterfaces } from 'node:os';
import { harmless } from '@kubelab/component-base/errors';
import { run } from '../run.ts';

interface Route {
  /** A CIDR, or a single address. */
  readonly dst: string;
  readonly dev?: string;
}

/**
 * Returns the host's routes to `cidr` and its parts. Of those with the same destination, the first applies.
 */
async function routesWithin(cidr: string): Promise<Route[]> {
  const family = cidr.includes(':') ? '-6' : '-4';
  return JSON.parse(
    (await run(['ip', '-json', family, 'route', 'show', 'root', cidr])).trim() || '[]',
  ) as Route[];
}

/** Returns N for each 10.89.N.0/24 that this machine uses. Only routes reveal a bridge without containers. */
export async function hostSubnets(): Promise<number[]> {
  const routes = await routesWithin('10.89.0.0/16').catch(
    harmless('only a netns lab needs a subnet, and it checks the routes again when it starts'),
  );
  const own = Object.values(networkInterfaces()).flatMap((list = []) => list.map(({ address }) => address));
  return [...own, ...(routes ?? []).map(({ dst }) => dst)]
    .filter((address) => address.startsWith('10.89.'))
    .map((address) => Number(address.split('.')[2]));
}

/**
 * Throws if the host would send traffic for the lab's `cidr` anywhere but to the lab's interface, `uplink`.
 */
export async function requireFreeSubnet(cidr: string, uplink: string): Promise<void> {
  const routes = await routesWithin(cidr);
  const other = routes.find(
    ({ dst, dev }) => dev !== uplink && routes.find((each) => each.dst === dst)?.dev !== uplink,
  );
  if (other === undefined) return;

  const user = other.dev === undefined ? 'another route' : `the interface ${other.dev}`;
  throw new Error(
    `the network ${cidr}, which this lab needs, is in use by ${user}: remove that network and try again. ` +
      'If it belongs to a container engine, "docker network ls" or "podman network ls" lists it',
  );
}
