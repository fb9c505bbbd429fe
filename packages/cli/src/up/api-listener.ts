import { networkInterfaces } from 'node:os';
import { UsageError } from '@kubelab/component-base';
import type { ApiListener } from '@kubelab/lab/plan';

const ANY = '0.0.0.0';
/** Matches the network interfaces of container engines and labs, which other machines cannot reach. */
const INNER = /^(docker|br-|veth|cni|virbr|kubelab)/;

/** Resolves `--listen`, which is one of this machine's addresses or 0.0.0.0 for all of them. */
export function apiListener(address: string | undefined): ApiListener | undefined {
  if (address === undefined) return undefined;
  if (address === '127.0.0.1' || address === 'localhost')
    return { address: '127.0.0.1', names: ['127.0.0.1'] };
  const all = Object.entries(networkInterfaces()).flatMap(([name, list = []]) =>
    list.filter(({ family, internal }) => family === 'IPv4' && !internal).map((each) => ({ ...each, name })),
  );
  const own = all.filter(({ name }) => !INNER.test(name)).map((each) => each.address);
  if (address === ANY) return own.length > 0 ? { address, names: own } : apiListener('127.0.0.1');
  // Accept any local address, even a container engine's bridge address. Listening there makes the API
  // reachable from containers.
  if (all.some((each) => each.address === address)) return { address, names: [address] };
  throw new UsageError(
    `"${address}" is not an IPv4 address of this machine`,
    own.length === 0
      ? 'this machine has only a loopback address'
      : `use one of ${own.join(', ')}, or ${ANY} to listen on all addresses`,
  );
}
