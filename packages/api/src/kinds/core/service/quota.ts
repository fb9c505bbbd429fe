import type { Service } from '../../../generated/types.ts';
import type { DeepReadonly } from '../../../helpers/deep-readonly.ts';
import type { QuotaRules } from '../../../kind-rules.ts';
import type { MutableResourceList } from '../../../quota/resource-list.ts';

export const serviceQuota: QuotaRules<Service> = {
  hasPlainName: true,
  growsThrough: '',
  usage: serviceUsage,
  concerns: (name) => name.startsWith('services.'),
};

function serviceUsage({ spec }: DeepReadonly<Service>): MutableResourceList {
  const ports = spec.ports ?? [];
  switch (spec.type) {
    case 'NodePort':
      return { 'services.nodeports': String(ports.length) };
    case 'LoadBalancer': {
      const nodePorts =
        spec.allocateLoadBalancerNodePorts === false ? ports.filter((port) => port.nodePort) : ports;
      return { 'services.nodeports': String(nodePorts.length), 'services.loadbalancers': '1' };
    }
    default:
      return {};
  }
}
