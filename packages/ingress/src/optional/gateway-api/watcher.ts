import { isStatus, type KubeObject, Namespace, objectKey, type ResourceType } from '@kubelab/api';
import { GATEWAY_CONTROLLER } from '@kubelab/api/gateway-rules';
import { type DeepReadonly, type InformerFactory, watch, type Watched } from '@kubelab/client';
import { errorMessage, rfc3339, type Timer } from '@kubelab/component-base';
import { isSame } from '../../core/is-same.ts';
import type { IngressDeps } from '../../deps.ts';
import { IngressEvents } from '../../ingress-events.ts';
import { compileGateways, type GatewayPlan } from './core/compile.ts';
import { conflictsOn } from './core/node-ports.ts';
import { isOurClass, ourGateways } from './core/sources.ts';
import { followDefinition, OptionalKind } from './optional-kind.ts';
import { classStatus, keepTimes } from './core/status.ts';
import {
  type BackendTlsPolicy,
  Gateway,
  GatewayClass,
  type GrpcRoute,
  HttpRoute,
  type ListenerSet,
  ReferenceGrant,
  type RouteObject,
  type StreamRoute,
} from './core/types.ts';

/**
 * The maximum random delay before a status write. The controller runs on every node, and the delay usually
 * lets just one of them write.
 */
const STATUS_DELAY_MS = 500;
/**
 * Ports are updated without a random delay, so that all nodes listen by the time that one of them writes the
 * status.
 */
const PORTS_DELAY_MS = 20;
const EMPTY: GatewayPlan = {
  listeners: [],
  ports: new Map(),
  services: [],
  gatewayStatus: new Map(),
  listenerSetStatus: new Map(),
  routeStatus: new Map(),
  policyStatus: new Map(),
};

/**
 * Maintains the table of Gateways and their routes, and writes their status. If the cluster does not have
 * these kinds, it waits until they are installed.
 */
export class GatewayWatcher {
  readonly #deps: IngressDeps;
  readonly #onListeners: () => void;
  readonly #definitions: InformerFactory;
  /**
   * Informers for GatewayClasses and Gateways. Other kinds are only watched while this controller manages at
   * least one Gateway.
   */
  #gateways: Watched | undefined;
  #routes: Watched | undefined;
  readonly #kinds;
  #plan: GatewayPlan | undefined;
  readonly #events: IngressEvents;
  #timer: Timer | undefined;
  #portsTimer: Timer | undefined;

  /** `onListeners` is called when the listeners may have changed. */
  constructor(deps: IngressDeps, onListeners: () => void) {
    this.#deps = deps;
    this.#onListeners = onListeners;
    this.#events = new IngressEvents(deps);
    this.#definitions = deps.createInformers();
    const watched = <T extends KubeObject>(kind: string, plural: string) =>
      new OptionalKind<T>({
        kind,
        plural,
        createInformers: deps.createInformers,
        onChange: () => this.#changed(),
      });
    this.#kinds = {
      grpc: watched<GrpcRoute>('GRPCRoute', 'grpcroutes'),
      streams: (['TLSRoute', 'TCPRoute', 'UDPRoute'] as const).map((kind) => ({
        kind,
        routes: watched<StreamRoute>(kind, `${kind.toLowerCase()}s`),
      })),
      policies: watched<BackendTlsPolicy>('BackendTLSPolicy', 'backendtlspolicies'),
      listenerSets: watched<ListenerSet>('ListenerSet', 'listenersets'),
    };
    deps.backends.addListener(() => this.#changed());
    deps.addresses.addListener(() => this.#changed());
    followDefinition(this.#definitions, 'gatewayclasses', (served) =>
      this.#definitionChanged(served !== undefined),
    );
  }

  start(): void {
    const { signal } = this.#deps;
    this.#definitions.start(signal);
    signal.addEventListener('abort', () => {
      this.#gateways?.stop.abort();
      this.#routes?.stop.abort();
      this.#timer?.cancel();
      this.#portsTimer?.cancel();
    });
  }

  /** The table is compiled on the first access after a change. */
  get ports(): GatewayPlan['ports'] {
    return this.#current().ports;
  }

  #changed(): void {
    this.#plan = undefined;
    if (this.#gateways !== undefined && !this.#deps.signal.aborted) this.#lookSoon();
  }

  #definitionChanged(isServed: boolean): void {
    if (isServed && this.#gateways === undefined) this.#gateways = this.#watch([GatewayClass, Gateway]);
    if (!isServed && this.#gateways !== undefined) {
      this.#gateways.stop.abort();
      this.#gateways = undefined;
      this.#plan = undefined;
      this.#lookSoon();
    }
  }

  #watch(types: readonly ResourceType[]): Watched {
    return watch(this.#deps.createInformers(), types, () => this.#changed());
  }

  #hasGateway(): boolean {
    const informers = this.#gateways?.informers;
    if (informers === undefined) return false;
    const classes = informers.of(GatewayClass).list();
    return ourGateways({ classes, gateways: informers.of(Gateway).list() }).length > 0;
  }

  #current(): GatewayPlan {
    this.#plan ??= this.#compile();
    return this.#plan;
  }

  #compile(): GatewayPlan {
    const [gateways, routes] = [this.#gateways?.informers, this.#routes?.informers];
    if (gateways === undefined || routes === undefined) return EMPTY;
    const { backends, addresses } = this.#deps;
    return compileGateways({
      place: this.#deps.place,
      classes: gateways.of(GatewayClass).list(),
      gateways: gateways.of(Gateway).list(),
      listenerSets: this.#kinds.listenerSets.list(),
      routes: routes.of(HttpRoute).list(),
      grpcRoutes: this.#kinds.grpc.list(),
      streamRoutes: this.#kinds.streams.flatMap(({ kind, routes: all }) =>
        all.list().map((route) => ({ kind, route })),
      ),
      tlsPolicies: this.#kinds.policies.list(),
      grants: routes.of(ReferenceGrant).list(),
      namespaceLabels: (name) => {
        const namespace = routes.of(Namespace).get(name);
        return namespace && (namespace.metadata.labels ?? {});
      },
      ...backends.sources,
      addressesOf: (request) => addresses.of(request),
    });
  }

  /**
   * Starts or stops watches immediately, and schedules an update of the ports and the status. The status is
   * delayed to give another node the chance to write it first.
   */
  #lookSoon(): void {
    const hasGateway = this.#hasGateway();
    this.#deps.backends.need('gateways', hasGateway);
    const namesAuthorities = (this.#gateways?.informers.of(Gateway).list() ?? []).some(
      ({ spec }) => spec.tls !== undefined,
    );
    this.#deps.backends.needConfigMaps(
      'gateways',
      namesAuthorities || this.#kinds.policies.list().length > 0,
    );
    if (hasGateway && this.#routes === undefined) {
      this.#routes = this.#watch([HttpRoute, ReferenceGrant, Namespace]);
      for (const kind of this.#optionalKinds()) kind.start(this.#routes.stop.signal);
    } else if (!hasGateway && this.#routes !== undefined) {
      this.#routes.stop.abort();
      this.#routes = undefined;
    }
    const { clock, random } = this.#deps;
    this.#portsTimer ??= clock.setTimer(PORTS_DELAY_MS, () => {
      this.#portsTimer = undefined;
      this.#onListeners();
      if (this.#routes === undefined || this.#isComplete())
        this.#deps.addresses.request('gateways', this.#current().services);
    });
    this.#timer ??= clock.setTimer(PORTS_DELAY_MS + random.int(STATUS_DELAY_MS), () => {
      this.#timer = undefined;
      void this.#writeStatus();
    });
  }

  #optionalKinds(): Pick<OptionalKind<KubeObject>, 'start' | 'isComplete'>[] {
    const { grpc, streams, policies, listenerSets } = this.#kinds;
    return [grpc, ...streams.map(({ routes }) => routes), policies, listenerSets];
  }

  /**
   * Whether all caches have synced. Until then, a status could wrongly report that a Service or a Secret does
   * not exist.
   */
  #isComplete(): boolean {
    const isSynced = this.#gateways?.hasSynced() === true && this.#routes?.hasSynced() === true;
    return (
      isSynced && this.#deps.backends.isComplete && this.#optionalKinds().every((kind) => kind.isComplete)
    );
  }

  async #writeStatus(): Promise<void> {
    const gateways = this.#gateways?.informers;
    if (gateways === undefined) return;
    for (const each of gateways.of(GatewayClass).list()) {
      if (isOurClass(each)) await this.#write(GatewayClass, each, classStatus(each));
    }
    const routes = this.#routes;
    if (routes === undefined || !this.#isComplete()) return;
    const plan = this.#current();
    for (const { gateways: keys, message } of conflictsOn(plan.listeners, plan.ports))
      for (const gateway of keys.flatMap((key) => gateways.of(Gateway).get(key) ?? []))
        this.#events.tell(Gateway, gateway, [{ reason: 'SharedPortConflict', message }]);
    for (const gateway of gateways.of(Gateway).list()) {
      const status = plan.gatewayStatus.get(objectKey(gateway));
      if (status !== undefined) await this.#write(Gateway, gateway, status);
    }
    await this.#writeRoutes(HttpRoute, routes.informers.of(HttpRoute).list(), plan);
    const { grpc, streams, policies, listenerSets } = this.#kinds;
    for (const set of listenerSets.list()) {
      const status = plan.listenerSetStatus.get(objectKey(set));
      if (status !== undefined && listenerSets.type !== undefined)
        await this.#write(listenerSets.type, set, status);
    }
    for (const kind of [grpc, ...streams.map((each) => each.routes)])
      if (kind.type !== undefined) await this.#writeRoutes(kind.type, kind.list(), plan);
    if (policies.type === undefined) return;
    for (const policy of policies.list()) {
      const ancestors = withOurs(policy.status?.ancestors, plan.policyStatus.get(objectKey(policy)));
      if (ancestors !== undefined) await this.#write(policies.type, policy, { ancestors });
    }
  }

  async #writeRoutes(
    type: ResourceType<RouteObject>,
    routes: readonly DeepReadonly<RouteObject>[],
    plan: GatewayPlan,
  ): Promise<void> {
    for (const route of routes) {
      const parents = withOurs(
        route.status?.parents,
        plan.routeStatus.get(`${type.kind}/${objectKey(route)}`),
      );
      if (parents !== undefined) await this.#write(type, route, { parents });
    }
  }

  async #write<T extends KubeObject & { status?: unknown }>(
    type: ResourceType<T>,
    object: DeepReadonly<KubeObject & { status?: unknown }>,
    status: object,
  ): Promise<void> {
    if (isSame(object.status, status)) return;
    const { client, clock, log } = this.#deps;
    const { name, namespace, resourceVersion } = object.metadata;
    const patch = {
      metadata: { resourceVersion },
      status: keepTimes(object.status, status, rfc3339(clock.now())),
    };
    try {
      await client.patch(type, { name, namespace }, patch, { type: 'merge', subresource: 'status' });
    } catch (error) {
      // Another node has written the status, or the object has changed. The next watch event for the object
      // triggers a retry.
      if (isStatus(error, 'Conflict') || isStatus(error, 'NotFound')) return;
      log.warn('failed to write status', {
        kind: type.kind,
        name: objectKey(object),
        err: errorMessage(error),
      });
    }
  }
}

/**
 * Updates this controller's entries in a status list that it shares with other controllers. Returns undefined
 * if nothing has to be written.
 */
function withOurs<T extends { readonly controllerName: string }>(
  before: readonly T[] = [],
  ours: readonly T[] = [],
): readonly T[] | undefined {
  const others = before.filter(({ controllerName }) => controllerName !== GATEWAY_CONTROLLER);
  return ours.length > 0 || others.length < before.length ? [...others, ...ours] : undefined;
}
