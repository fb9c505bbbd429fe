/**
 * Pure functions for extended resources, such as `example.com/gpu`, that are provided by a DRA driver. When a
 * pod requests such resources, the scheduler creates a ResourceClaim for them.
 */
import type { DeepReadonly, DeviceRequest, PodExtendedResourceClaimStatus } from '@kubelab/api';
import type { AnyPod } from '../../../core/pod-info.ts';
import type { AnyDeviceClass } from './types.ts';

type Container = DeepReadonly<AnyPod['spec']['containers'][number]>;
type Mapping = PodExtendedResourceClaimStatus['requestMappings'][number];

export interface ExtendedRequests {
  readonly requests: readonly DeviceRequest[];
  /** Maps each container to the requests whose devices it uses. */
  readonly mappings: readonly Mapping[];
}

interface Need {
  readonly request: DeviceRequest | undefined;
  readonly mappings: readonly Mapping[];
}

/**
 * Builds the device requests for a pod's extended resources. Init containers finish before the other
 * containers start, so they can reuse the same devices.
 */
export function extendedRequests(
  { spec }: AnyPod,
  resources: ReadonlyMap<string, AnyDeviceClass>,
): ExtendedRequests {
  const first = spec.initContainers ?? [];
  const containers: readonly Container[] = [...first, ...spec.containers];
  const isShort = (index: number) => index < first.length && containers[index]?.restartPolicy !== 'Always';
  const all = [...resources]
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .map(([resource, { metadata }]): ExtendedRequests => {
      const need = (index: number, others: readonly (DeviceRequest | undefined)[]) =>
        needOf(containers[index], index, resource, metadata.name, others);
      const long = containers.map((_, index) => (isShort(index) ? undefined : need(index, [])));
      const lasting = long.map((one) => one?.request);
      const short = containers.flatMap((_, index) =>
        isShort(index) ? [need(index, lasting.slice(index))] : [],
      );
      const extra = short.flatMap(({ request }) => (request === undefined ? [] : [request]));
      const largest = extra.toSorted((a, b) => countOf(b) - countOf(a))[0];
      const replaced = new Set(extra.map(({ name }) => name));
      return {
        requests: [largest, ...lasting].filter((one) => one !== undefined),
        mappings: [
          ...long.flatMap((one) => one?.mappings ?? []),
          ...short
            .flatMap(({ mappings }) => mappings)
            .map((mapping) =>
              largest !== undefined && replaced.has(mapping.requestName)
                ? { ...mapping, requestName: largest.name }
                : mapping,
            ),
        ],
      };
    });
  return {
    requests: all.flatMap(({ requests }) => requests).toSorted((a, b) => (a.name < b.name ? -1 : 1)),
    mappings: all.flatMap(({ mappings }) => mappings),
  };
}

const countOf = ({ exactly }: DeviceRequest): number => exactly?.count ?? 0;

/**
 * Computes how many additional devices a container needs. It first reuses the devices that the requests in
 * `others` ask for.
 */
function needOf(
  container: Container | undefined,
  index: number,
  resource: string,
  deviceClassName: string,
  others: readonly (DeviceRequest | undefined)[],
): Need {
  const requests = container?.resources?.requests ?? {};
  let missing = Number(requests[resource] ?? 0);
  const mappings: Mapping[] = [];
  const use = (requestName: string) =>
    mappings.push({ containerName: container?.name ?? '', resourceName: resource, requestName });
  for (const other of others) {
    if (missing <= 0) break;
    if (other === undefined) continue;
    use(other.name);
    missing -= countOf(other);
  }
  if (!(missing > 0)) return { request: undefined, mappings };
  const name = `container-${index}-request-${Object.keys(requests).toSorted().indexOf(resource)}`;
  use(name);
  const exactly = { deviceClassName, allocationMode: 'ExactCount', count: missing };
  return { request: { name, exactly }, mappings };
}
