import { networkInterfaces } from 'node:os';
import { UsageError } from '@kubelab/component-base';
import type { ApiListener } from '@kubelab/lab/plan';

const ANY = '0.0.0.0';
/** Of engines and of labs: other machines do not reach these. */
const INNER = /^(docker|br-|veth|cni|virbr|kubelab)/;

/** Where the API is to be reached besides loopback, by an address of this machine or by all of them. */
export function apiListener(address: string | undefined): ApiListener | undefined {
  if (address === undefined) return undefined;
  if (address === '127.0.0.1' || address === 'localhost')
    return { address: '127.0.0.1', names: ['127.0.0.1'] };
  const own = Object.entries(networkInterfaces()).flatMap(([name, list]) =>
    INNER.test(name)
      ? []
      : (list ?? [])
          .filter(({ family, internal }) => family === 'IPv4' && !internal)
          .map((each) => each.address),
  );
  if (address === ANY && own.length > 0) return { address, names: own };
  if (own.includes(address)) return { address, names: [address] };
  throw new UsageError(
    `"${address}" is not an IPv4 address of this machine`,
    own.length === 0
      ? 'this machine has only a loopback address'
      : `use one of ${own.join(', ')}, or ${ANY} to listen on all addresses`,
  );
}
