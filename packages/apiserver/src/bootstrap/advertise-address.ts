import { networkInterfaces } from 'node:os';
import { ipFamilyOf, splitList } from '@kubelab/component-base/ip';
import type { ApiServerFlags } from '../flags.ts';

/** The configured address, or else the listen address, or else the first address that is not loopback. */
export function advertiseAddress(flags: ApiServerFlags): string {
  const configured = flags['advertise-address'];
  if (configured !== undefined) return configured;
  const [bound = ''] = splitList(flags['bind-address']);
  if (bound !== '0.0.0.0' && bound !== '::') return bound;
  const own = Object.values(networkInterfaces())
    .flatMap((list) => list ?? [])
    .filter(({ internal, family, scopeid }) => !internal && (family === 'IPv4' || scopeid === 0));
  // The Service `kubernetes` uses the primary IP family, so its endpoint must too.
  const wanted = ipFamilyOf(splitList(flags['service-cluster-ip-range'])[0] ?? '');
  return (own.find(({ family }) => family === wanted) ?? own[0])?.address ?? '127.0.0.1';
}
