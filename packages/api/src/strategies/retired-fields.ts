/** Removes fields that Kubernetes no longer uses. They stay where a stored object has them already. */
import type { EndpointSlice } from '../generated/types.ts';
import { semanticEqual } from '../helpers/semantic-equal.ts';

const HOST_NAME = 'kubernetes.io/hostname';

/** An endpoint names its node in a field today, and its zone in another one. */
export function dropTopology(slice: EndpointSlice, old?: EndpointSlice): void {
  const endpoints = slice.endpoints ?? [];
  if (endpoints.every(({ deprecatedTopology }) => deprecatedTopology === undefined)) return;
  if (old !== undefined && semanticEqual(endpoints, old.endpoints)) return;
  const known = new Set(old?.endpoints?.map(({ deprecatedTopology }) => deprecatedTopology?.[HOST_NAME]));
  slice.endpoints = endpoints.map(({ deprecatedTopology, ...endpoint }) => {
    const host = deprecatedTopology?.[HOST_NAME];
    return host && known.has(host) ? { nodeName: host, ...endpoint } : endpoint;
  });
}
