import { serveSecurely } from '@kubelab/client';
import type { ComponentOptions } from '@kubelab/component-base';
import { ipFamilyOf, splitList } from '@kubelab/component-base/ip';
import { connect } from './deps.ts';
import { flags } from './flags.ts';
import { policiesOf, settingsOf } from './member.ts';
import { missingExpressions } from './nft.ts';

/**
 * Enforces NetworkPolicies separately from kube-proxy, as kindnet does in a kind cluster. It takes
 * kube-proxy's flags.
 */
export const networkPolicies: ComponentOptions<typeof flags> = {
  name: 'network-policies',
  summary: 'Enforces NetworkPolicies for the pods of this node.',
  flags,
  survivesErrors: true,
  async start(context) {
    const deps = await connect(context);
    const { flags, log, clock, signal, onStop, client, informers, metrics } = deps;
    const families = splitList(flags['service-cluster-ip-range']).map(ipFamilyOf);
    const settings = await Promise.all(families.map((family) => settingsOf(family, flags)));
    // A kube-proxy in a pod may switch to IPVS at any time. The rules for that mode suit all modes, so use
    // them if the kernel can.
    const mayUseIpvs = (await Promise.all(families.map(missingExpressions))).flat().length === 0;
    const policies = await policiesOf(
      mayUseIpvs ? { ...deps, flags: { ...flags, 'proxy-mode': 'ipvs' } } : deps,
      settings,
      flags['proxy-mode'] === 'userspace',
    );
    onStop(() => policies.stop());
    informers.start(signal);
    await informers.waitForSync(signal);
    await policies.start(signal);
    onStop(await serveSecurely({ name: 'network-policies', flags, client, clock, log, metrics }));
  },
};
