import {
  Endpoints,
  EndpointSlice,
  isStatus,
  type KubeObject,
  type ResourceType,
  semanticEqual,
  Service,
  SERVICE_NAME_LABEL,
} from '@kubelab/api';
import { type Clock, logFailure, type Logger, rfc3339, type Timer } from '@kubelab/component-base';
import { ipFamilyOf, splitList } from '@kubelab/component-base/ip';
import { ownInterfaces } from '@kubelab/component-base/own-network';
import { hasEnvelope } from '../cache/upstream-values.ts';
import type { ApiServerFlags } from '../flags.ts';
import { served } from '../objects/lookup.ts';
import { ClaimTakenError, type Objects } from '../objects/objects.ts';
import type { ServiceAllocator } from '../services/allocator.ts';
import { prefixEnd, type Store } from '../store/store.ts';
import { ensureAll, ensureOne, type Wanted } from './ensure.ts';

const NAME = 'kubernetes';
const NAMESPACE = 'default';
const MASTER_LEASES = '/registry/masterleases/';
const LEASE_SECONDS = 15;
const RECONCILE_MS = 10_000;
const RETRY_MS = 1_000;

export interface MasterServiceOptions {
  /** The Service's cluster IP, which is the first address in the Service IP range. */
  readonly clusterIP: string;
  /** The address at which this server can be reached. */
  readonly address: string;
  readonly port: number;
  readonly keepsEndpoints: boolean;
  readonly serviceCidr: () => Wanted;
  /** Renews this server's identity Lease, which needs no timer of its own. */
  readonly renewIdentity: (() => Promise<void>) | undefined;
  readonly store: Store;
  readonly objects: Objects;
  readonly allocator: ServiceAllocator;
  readonly clock: Clock;
  readonly log: Logger;
}

/**
 * Maintains the `default/kubernetes` Service, whose endpoints are all running API servers. Each server holds
 * a leased etcd key, and derives the endpoints from the keys that exist (upstream: the lease endpoint
 * reconciler). A server deletes its key when it stops. If it crashes, the key expires with its lease.
 */
export class MasterService {
  readonly #options: MasterServiceOptions;
  #timer: Timer | undefined;
  #isRunning = false;

  constructor(options: MasterServiceOptions) {
    this.#options = options;
  }

  /**
   * Creates the Service and the default ServiceCIDR whenever they are missing, and keeps the endpoints up to
   * date.
   */
  async start(): Promise<void> {
    this.#isRunning = true;
    await this.#reconcileForever();
  }

  async stop(): Promise<void> {
    // If this server never started, do not delete its lease key in etcd. The start may have failed because
    // the port was in use, and then the key belongs to the server that has the port.
    if (!this.#isRunning) return;
    this.#isRunning = false;
    this.#timer?.cancel();
    if (!this.#options.keepsEndpoints) return;
    await this.#options.store.txn({
      compare: [],
      success: [{ type: 'delete', key: this.#leaseKey }],
      failure: [],
    });
    await this.#writeEndpoints(await this.#alive());
  }

  get #leaseKey(): string {
    return `${MASTER_LEASES}${this.#options.address}:${this.#options.port}`;
  }

  async #ensureService(): Promise<void> {
    const { objects, allocator, clusterIP, log } = this.#options;
    try {
      const claims = (object: Service) => allocator.allocate(object, undefined, new Set());
      await ensureOne(objects, served(Service), this.#service(), claims);
    } catch (error) {
      // Ignore AlreadyExists, which means that another API server created the Service first.
      if (isStatus(error, 'AlreadyExists')) return;
      if (!(error instanceof ClaimTakenError) && !isStatus(error, 'Invalid')) throw error;
      log.error('the cluster IP of the kubernetes Service is already allocated or in no ServiceCIDR', {
        clusterIP,
      });
    }
  }

  async #reconcileForever(): Promise<void> {
    let pauseMs = RECONCILE_MS;
    try {
      const { objects, serviceCidr, keepsEndpoints } = this.#options;
      await ensureAll(objects, [serviceCidr()]);
      await this.#ensureService();
      if (keepsEndpoints && this.#isRunning) {
        await this.#renew();
        await this.#writeEndpoints(await this.#alive());
      }
      if (this.#isRunning) await this.#options.renewIdentity?.();
    } catch (error) {
      pauseMs = RETRY_MS;
      logFailure(this.#options.log, 'failed to reconcile the kubernetes Service', error);
    }
    if (!this.#isRunning) return;
    this.#timer = this.#options.clock.setTimer(pauseMs, () => void this.#reconcileForever());
  }

  async #renew(): Promise<void> {
    const { store, address } = this.#options;
    const lease = await store.leaseGrant(LEASE_SECONDS);
    const value = Buffer.from(
      JSON.stringify({
        kind: 'Endpoints',
        apiVersion: 'v1',
        metadata: {},
        subsets: [{ addresses: [{ ip: address }] }],
      }),
    );
    await store.txn({
      compare: [],
      success: [{ type: 'put', key: this.#leaseKey, value, lease }],
      failure: [],
    });
  }

  async #alive(): Promise<string[]> {
    const found = await this.#options.store.range({ key: MASTER_LEASES, rangeEnd: prefixEnd(MASTER_LEASES) });
    // Skip keys that upstream's API servers wrote. Those keys contain no port, and remain for a few seconds
    // after their server stops.
    const own = found.kvs.filter(({ value }) => !hasEnvelope(value));
    return own.map((kv) => kv.key.slice(MASTER_LEASES.length)).toSorted();
  }

  async #writeEndpoints(alive: readonly string[]): Promise<void> {
    const byPort = [...Map.groupBy(alive, (place) => place.slice(place.lastIndexOf(':') + 1))].map(
      ([port, places]) => ({
        addresses: places.map((place) => place.slice(0, -port.length - 1)),
        ports: [{ name: 'https', port: Number(port), protocol: 'TCP' }],
      }),
    );
    const endpoints: Endpoints = {
      kind: 'Endpoints',
      apiVersion: 'v1',
      metadata: meta({ 'endpointslice.kubernetes.io/skip-mirror': 'true' }),
      subsets: byPort.map(({ addresses, ports }) => ({ addresses: addresses.map((ip) => ({ ip })), ports })),
    };
    await this.#write(Endpoints, endpoints);
    // An EndpointSlice has a single port list for all its endpoints, so list only the API servers that use
    // the first port. The ports differ only if the servers share an address, for example when they are
    // processes on one machine.
    const first = byPort[0];
    const slice: EndpointSlice = {
      kind: 'EndpointSlice',
      apiVersion: 'discovery.k8s.io/v1',
      metadata: meta({ [SERVICE_NAME_LABEL]: NAME }),
      addressType: ipFamilyOf(first?.addresses[0] ?? this.#options.clusterIP),
      endpoints: (first?.addresses ?? []).map((ip) => ({ addresses: [ip], conditions: { ready: true } })),
      ports: first?.ports ?? [],
    };
    await this.#write(EndpointSlice, slice);
  }

  /** Creates or updates the object. Skips the write if nothing would change. */
  async #write(type: ResourceType, wanted: KubeObject): Promise<void> {
    const { objects, clock, random } = { ...this.#options, random: this.#options.objects.random };
    await objects.update(served(type), `${NAMESPACE}/${NAME}`, (current) => {
      if (current === undefined) {
        const created = { ...wanted.metadata, uid: random.uuid(), creationTimestamp: rfc3339(clock.now()) };
        const generation = type === EndpointSlice ? { generation: 1 } : {};
        return { type: 'put', object: { ...wanted, metadata: { ...created, ...generation } } };
      }
      const metadata = {
        ...current.object.metadata,
        labels: { ...current.object.metadata.labels, ...wanted.metadata.labels },
      };
      const object = { ...current.copy(), ...wanted, metadata };
      return semanticEqual(object, current.object) ? { type: 'none' } : { type: 'put', object };
    });
  }

  #service(): Service {
    return {
      kind: 'Service',
      apiVersion: 'v1',
      metadata: meta({ component: 'apiserver', provider: 'kubernetes' }),
      spec: {
        type: 'ClusterIP',
        clusterIP: this.#options.clusterIP,
        clusterIPs: [this.#options.clusterIP],
        sessionAffinity: 'None',
        ports: [{ name: 'https', protocol: 'TCP', port: 443, targetPort: this.#options.port }],
      },
    };
  }
}

/** Builds the name, namespace and labels. The rest of the metadata is set when the object is created. */
function meta(labels: Record<string, string>): KubeObject['metadata'] {
  return { name: NAME, namespace: NAMESPACE, labels } as unknown as KubeObject['metadata'];
}

/**
 * Returns `--advertise-address` if it is set. Otherwise returns `--bind-address`, unless that is `0.0.0.0` or
 * `::`. The last fallback is the machine's first non-loopback address.
 */
export function advertiseAddress(flags: ApiServerFlags): string {
  const configured = flags['advertise-address'];
  if (configured !== undefined) return configured;
  const [bound = ''] = splitList(flags['bind-address']);
  if (bound !== '0.0.0.0' && bound !== '::') return bound;
  const own = Object.values(ownInterfaces().own)
    .flatMap((list) => list ?? [])
    .filter(({ internal, family, scopeid }) => !internal && (family === 'IPv4' || scopeid === 0));
  // The Service `kubernetes` uses the primary IP family, so its endpoint must too.
  const wanted = ipFamilyOf(splitList(flags['service-cluster-ip-range'])[0] ?? '');
  return (own.find(({ family }) => family === wanted) ?? own[0])?.address ?? '127.0.0.1';
}
