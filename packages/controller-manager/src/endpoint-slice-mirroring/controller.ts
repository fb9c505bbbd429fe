/**
 * EndpointSlice mirroring controller — copies manually created Endpoints of a Service without a selector to
 * slices, because proxies and DNS only use slices.
 * Reads: endpoints, services, endpointslices (cache). Writes: endpointslices.
 * Invariants
 *   EPM-1  only Endpoints of a Service without a selector are mirrored, and never those whose author manages
 *          the EndpointSlices itself
 */
import {
  Endpoints,
  EndpointSlice,
  hashOf,
  newControllerRef,
  type NewObject,
  semanticEqual,
  Service,
  SERVICE_NAME_LABEL,
} from '@kubelab/api';
import { type ControllerDeps, type ControllerSpec, done } from '@kubelab/client';
import type { Cached } from '../shared/objects.ts';
import { hasSelector } from '../shared/service-watch.ts';
import { allOrThrow } from '../shared/slow-start.ts';
import { TRIGGER_TIME } from '../shared/trigger-time.ts';
import { enqueueSelf, onAny } from '../shared/watching.ts';
import { deleteSeen, isNamespaceTerminating } from '../shared/writes.ts';
import { portGroups } from './plan.ts';

const MANAGED_BY = 'endpointslice.kubernetes.io/managed-by';
const MANAGER = 'endpointslicemirroring-controller.k8s.io';
const SKIP_MIRROR = 'endpointslice.kubernetes.io/skip-mirror';
const LAST_APPLIED = 'kubectl.kubernetes.io/last-applied-configuration';
const KEPT_BY = 'endpoints.kubernetes.io/managed-by';
/**
 * The name of the cluster DNS controller. It writes its own EndpointSlices, so its Endpoints must not be
 * mirrored. The SKIP_MIRROR label is not enough, because Endpoints created by earlier versions lack it.
 */
const CLUSTER_DNS = 'cluster-dns-controller';
const ADDRESSES_MAX = 1000;
const BY_NAME = 'mirrored';

export function endpointSliceMirroringController({ client, informers }: ControllerDeps): ControllerSpec {
  const services = informers.of(Service);
  const endpoints = informers.of(Endpoints);
  const slices = informers.of(EndpointSlice);
  slices.addIndex(BY_NAME, (slice) => {
    const labels = slice.metadata.labels ?? {};
    return labels[MANAGED_BY] === MANAGER
      ? [`${slice.metadata.namespace}/${labels[SERVICE_NAME_LABEL]}`]
      : [];
  });

  return {
    name: 'endpointslicemirroring',
    workers: 2,
    watch(enqueue) {
      enqueueSelf(services, enqueue);
      enqueueSelf(endpoints, enqueue);
      onAny(slices, (slice) => {
        const { [MANAGED_BY]: manager, [SERVICE_NAME_LABEL]: name } = slice.metadata.labels ?? {};
        if (manager === MANAGER) enqueue(`${slice.metadata.namespace}/${name}`);
      });
    },
    async reconcile(key) {
      const service = services.get(key);
      const source = endpoints.get(key);
      const own = slices.byIndex(BY_NAME, key);
      const wanted = source === undefined || !isMirrored(source, service) ? [] : mirror(source);
      const missing = new Map(wanted.map((slice) => [slice.metadata.name, slice]));
      try {
        await allOrThrow(
          own.map(async (slice) => {
            const want = missing.get(slice.metadata.name);
            missing.delete(slice.metadata.name);
            if (want === undefined || want.addressType !== slice.addressType)
              await deleteSeen(client, EndpointSlice, slice);
            else {
              const { labels, annotations } = want.metadata;
              const metadata = { ...slice.metadata, labels, annotations };
              const changed = { ...slice, metadata, endpoints: want.endpoints, ports: want.ports };
              if (!semanticEqual(changed, slice)) await client.update(EndpointSlice, changed);
            }
          }),
        );
        await allOrThrow([...missing.values()].map((slice) => client.create(EndpointSlice, slice)));
      } catch (error) {
        if (!isNamespaceTerminating(error)) throw error;
      }
      return done;
    },
  };
}

/** EPM-1 */
function isMirrored(source: Cached<Endpoints>, service: Cached<Service> | undefined): boolean {
  if (service === undefined || hasSelector(service)) return false;
  const { labels = {}, annotations = {} } = source.metadata;
  const isElected = annotations['control-plane.alpha.kubernetes.io/leader'] !== undefined;
  return labels[SKIP_MIRROR] !== 'true' && labels[KEPT_BY] !== CLUSTER_DNS && !isElected;
}

type MirrorSlice = NewObject<EndpointSlice> & { metadata: { name: string } };

/**
 * Builds one EndpointSlice for each group of ports and address family. A slice's name is derived from the
 * group's index and the family, so the same Endpoints object always yields the same slices.
 */
function mirror(source: Cached<Endpoints>): MirrorSlice[] {
  const { name, namespace, labels } = source.metadata;
  const {
    [TRIGGER_TIME]: _time,
    [LAST_APPLIED]: _applied,
    ...annotations
  } = source.metadata.annotations ?? {};
  return portGroups(source.subsets ?? []).flatMap(({ ports, endpoints }, index) =>
    (['IPv4', 'IPv6'] as const).flatMap((addressType) => {
      const found = endpoints.filter(
        ({ addresses: [ip = ''] }) => ip.includes(':') === (addressType === 'IPv6'),
      );
      if (found.length === 0) return [];
      const suffix = hashOf([source.metadata.uid, index, addressType]).slice(0, 5);
      return {
        metadata: {
          name: `${name.slice(0, 57)}-${suffix}`,
          generateName: `${name.slice(0, 57)}-`,
          namespace,
          labels: { ...labels, [SERVICE_NAME_LABEL]: name, [MANAGED_BY]: MANAGER },
          ...(Object.keys(annotations).length > 0 && { annotations }),
          ownerReferences: [newControllerRef(source, Endpoints)],
        },
        addressType,
        endpoints: found.slice(0, ADDRESSES_MAX),
        ports: ports.map(({ name: portName = '', ...port }) => ({ name: portName, ...port })),
      };
    }),
  );
}
