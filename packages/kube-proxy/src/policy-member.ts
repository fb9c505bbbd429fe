import { serveSecurely } from '@kubelab/client';
import type { ComponentOptions } from '@kubelab/component-base';
import { ipFamilyOf, splitList } from '@kubelab/component-base/ip';
import { connect } from './deps.ts';
import { flags } from './flags.ts';
import { policiesOf, settingsOf } from './member.ts';

/** Enforces NetworkPolicies separately from kube-proxy, as kindnet does in a kind cluster. It takes kube-proxy's flags. */
export const networkPolicies: ComponentOptions<typeof flags> = {
  name: 'network-policies',
  summary: 'Enforces NetworkPolicies for the pods of this node.',
  flags,
  survivesErrors: true,
  async start(context) {
    const deps = await connect(context);
    const { flags, log, clock, signal, onStop, client, informers } = deps;
    const families = splitList(flags['service-cluster-ip-range']).map(ipFamilyOf);
    const settings = await Promise.all(families.map((family) => settingsOf(family, flags)));
    const policies = await policiesOf(deps, settings);
    onStop(() => policies.stop());
    informers.start(signal);
    await informers.waitForSync(signal);
    await policies.start(signal);
    onStop(await serveSecurely({ name: 'network-policies', flags, client, clock, log, metrics: () => '' }));
  },
};
