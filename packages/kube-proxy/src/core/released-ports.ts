import { compileRules as compile, type ProxySettings } from './nftables.ts';
import type { RuleSet } from './ruleset.ts';
import type { ServicePort } from './services.ts';

type AddedLater = 'externalAddresses' | 'everywhere';
type ReleasedPort = Omit<ServicePort, AddedLater> & Partial<Pick<ServicePort, AddedLater>>;

/** The package's `compileRules`, which also accepts ports in the form of commit 944ecd7. */
export function compileRules(ports: readonly ReleasedPort[], settings: ProxySettings): RuleSet {
  return compile(
    ports.map((port) => ({ externalAddresses: [], everywhere: port.internal, ...port })),
    settings,
  );
}
