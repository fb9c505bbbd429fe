import { canonicalJson, type Endpoint, type EndpointPort, type EndpointSubset } from '@kubelab/api';
import { canonicalAddress } from '../shared/endpoint-address.ts';
import type { Cached } from '../shared/objects.ts';

interface PortGroup {
  readonly ports: readonly Cached<EndpointPort>[];
  readonly endpoints: readonly Endpoint[];
}

/**
 * Regroups subsets so that each port appears once, with all of its addresses. Ports that have the same
 * addresses form one group.
 */
export function portGroups(subsets: readonly Cached<EndpointSubset>[]): PortGroup[] {
  const byPort = new Map<string, { ports: PortGroup['ports']; endpoints: Map<string, Endpoint> }>();
  for (const subset of subsets) {
    // A subset without ports forms a group of its own.
    for (const ports of subset.ports?.length ? subset.ports.map((port) => [port]) : [[]]) {
      const key = canonicalJson(ports);
      const endpoints = byPort.get(key)?.endpoints ?? new Map<string, Endpoint>();
      byPort.set(key, { ports, endpoints });
      for (const endpoint of endpointsOf(subset)) {
        // An address that is listed as both ready and not ready is not ready.
        const address = `${endpoint.addresses.join()} ${endpoint.targetRef?.uid}`;
        if (endpoints.get(address)?.conditions?.ready !== false) endpoints.set(address, endpoint);
      }
    }
  }
  const groups = Map.groupBy(byPort.values(), ({ ports, endpoints }) =>
    [
      ports.length,
      ...[...endpoints].map(([address, { conditions }]) => `${address} ${conditions?.ready}`).sort(),
    ].join(),
  );
  return [...groups.values()].map((group) => ({
    ports: group.flatMap(({ ports }) => ports),
    endpoints: [...(group[0]?.endpoints.values() ?? [])],
  }));
}

function endpointsOf(subset: Cached<EndpointSubset>): Endpoint[] {
  const toEndpoint =
    (isReady: boolean) =>
    (address: NonNullable<Cached<EndpointSubset>['addresses']>[number]): Endpoint => ({
      addresses: [canonicalAddress(address.ip)],
      conditions: { ready: isReady },
      ...(address.hostname === undefined ? {} : { hostname: address.hostname }),
      ...(address.nodeName === undefined ? {} : { nodeName: address.nodeName }),
      ...(address.targetRef === undefined ? {} : { targetRef: { ...address.targetRef } }),
    });
  return [
    ...(subset.addresses ?? []).map(toEndpoint(true)),
    ...(subset.notReadyAddresses ?? []).map(toEndpoint(false)),
  ];
}
