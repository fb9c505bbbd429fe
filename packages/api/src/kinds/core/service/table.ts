import type { Service } from '../../../generated/types.ts';
import { balancerAddresses } from '../../shared/load-balancer.ts';
import { joined, labelsText, NONE, type TablePrinter, withNameAndAge } from '../../shared/table.ts';

export const servicePrinter: TablePrinter<Service> = withNameAndAge(
  ['Name', 'Type', 'Cluster-IP', 'External-IP', 'Port(s)', 'Age', '|Selector'],
  (service) => [
    service.spec.type ?? '',
    service.spec.clusterIPs?.[0] || service.spec.clusterIP || NONE,
    externalIp(service),
    joined(servicePorts(service)),
    labelsText(service.spec.selector),
  ],
);

function externalIp({ spec, status }: Service): string {
  if (spec.type === 'ExternalName') return spec.externalName ?? '';
  const external = spec.externalIPs ?? [];
  if (spec.type !== 'LoadBalancer') return joined(external);
  const all = [...balancerAddresses(status), ...external];
  return all.length > 0 ? all.join(',') : '<pending>';
}

/** For example, `80/TCP` or `80:30080/TCP`. */
function servicePorts({ spec }: Service): string[] {
  return (spec.ports ?? []).map(({ port, nodePort, protocol }) => {
    return nodePort ? `${port}:${nodePort}/${protocol}` : `${port}/${protocol}`;
  });
}
