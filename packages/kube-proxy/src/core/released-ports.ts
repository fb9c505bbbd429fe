import { compileRules as compile, type ProxySettings } from './nftables.ts';
import type { RuleSet } from './ruleset.ts';
import type { ServicePort } from '@kubelab/api/service-ports';

type AddedLater = 'externalAddresses' | 'everywhere';
type ReleasedPort = Omit<ServicePort, AddedLater> & Partial<Pick<ServicePort, AddedLater>>;

/** The public version of `compileRules`. For backward compatibility, `externalAddresses` and `everywhere` are optional in its ports. */
export function compileRules(ports: readonly ReleasedPort[], settings: ProxySettings): RuleSet {
  return compile(
    ports.map((port) => ({ externalAddresses: [], everywhere: port.internal, ...port })),
    settings,
  );
}
