/**
 * Assembles the API server from its parts, such as storage, authentication, authorization, admission and the
 * request pipeline. `createParts` builds them in order. `ApiServer` loads and stops them, and creates the
 * default objects.
 *
 * Nothing here opens a port, so tests can send requests directly to the pipeline.
 *
 * In Kubernetes: `CreateServerChain` in cmd/kube-apiserver/app/server.go. It chains three servers, for
 * aggregated APIs, built-in kinds and custom resources. kubelab serves all three with one pipeline.
 */
import { ClusterRoleBinding } from '@kubelab/api';
import { type Clock, type Logger, Metrics, must, type Random } from '@kubelab/component-base';
import { FeatureGates } from '@kubelab/component-base/feature-gates';
import { admitConnection } from './admission/connection.ts';
import { Manifests } from './admission/manifests.ts';
import { AdmissionMetrics } from './admission/metrics.ts';
import { admissionPlugins } from './admission/plugins.ts';
import { policyTypeChecking } from './admission/policies/type-check.ts';
import { Aggregator } from './aggregation/aggregator.ts';
import { Backends } from './aggregation/backends.ts';
import { createAudit } from './audit/create-audit.ts';
import { createAuthenticator, loadTokenKeys } from './authn/create-authenticator.ts';
import { Impersonation } from './authn/impersonation.ts';
import { createAuthorizer } from './authz/create-authorizer.ts';
import { escalationGuard } from './authz/escalation.ts';
import { type Authorities, wantedAuthentication } from './bootstrap/authentication.ts';
import { wantedBasics, wantedNamespace, wantedServiceCidr } from './bootstrap/basics.ts';
import { ensureAll } from './bootstrap/ensure.ts';
import { identityLease } from './bootstrap/identity-lease.ts';
import { advertiseAddress, MasterService } from './bootstrap/kubernetes-service.ts';
import { wantedPolicy } from './bootstrap/policy.ts';
import { retryWhileEtcdIsSlow } from './bootstrap/retry.ts';
import { type Configuration, readConfiguration } from './configuration.ts';
import { Admission } from './contracts/admission.ts';
import type { TokenKeys } from './contracts/token-keys.ts';
import { createStorage, wrapStore } from './create-storage.ts';
import { CustomResources } from './custom-resources/controller.ts';
import type { ApiServerFlags } from './flags.ts';
import { createFlowController } from './flow-control/create-flow-controller.ts';
import { KubeletClient } from './kubelet/client.ts';
import { createMetrics } from './non-resource/create-metrics.ts';
import { nonResourceHandler } from './non-resource/handler.ts';
import { ServerState } from './non-resource/health-checks.ts';
import { nonResourceRoutes } from './non-resource/routes.ts';
import { traceRoute } from './non-resource/trace.ts';
import { PARTS } from './optional/parts.ts';
import { type DialService, type PickEndpoint, ServiceAgent } from './outbound/service-agent.ts';
import { WebhookClient } from './outbound/webhook-client.ts';
import { Pipeline } from './pipeline.ts';
import { podDialer } from './proxy/dial-pod.ts';
import { dialEndpoint, serviceEndpoint } from './proxy/dial-service.ts';
import { CertificateMetrics } from './registry/certificate-metrics.ts';
import { dispatch } from './registry/dispatch.ts';
import type { Registry } from './registry/registry.ts';
import { ServiceAllocator } from './services/allocator.ts';
import { PortRange } from './services/port-range.ts';
import { repairClaims } from './services/repair-claims.ts';
import { IpAddressRepair } from './services/repair-ip-addresses.ts';
import { ServiceRanges } from './services/service-ranges.ts';
import { Compactor } from './store/compactor.ts';
import type { Store } from './store/store.ts';
import { subresourceHandlers } from './subresources/index.ts';
import { TraceRing } from './trace/ring.ts';
import { GapWarnings } from './unimplemented/warnings.ts';
import { componentStatusHandlers } from './virtual/component-statuses.ts';
import { reviewHandlers } from './virtual/reviews.ts';

export interface ApiServerDeps {
  readonly store: Store;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  /** The member's registry. If it is omitted, the server creates one. */
  readonly metrics?: Metrics;
  /** Aborted when the server stops. */
  readonly signal: AbortSignal;
}

const CONVERSION_SECONDS_MAX = 30;

/**
 * Creates all parts of a server except its listeners. Each part depends only on earlier ones, and takes what
 * it needs from `base`.
 */
export function createParts(config: Configuration, deps: ApiServerDeps, tokenKeys: TokenKeys) {
  const { flags } = config;
  const { clock, random, metrics = new Metrics() } = deps;
  const context = { ...deps, metrics, flags, features: new FeatureGates(flags['feature-gates']) };
  const state = new ServerState();

  // 1. Storage: the store, and one cache of all its objects.
  const base = { ...context, ...createStorage(deps.store, context) };
  const { objects, lookup, gated, features } = base;

  // 2. Stages for every request: authentication, flow control and authorization.
  const { authenticator, tokens, authorities, joinParts } = createAuthenticator(base, tokenKeys);
  const limiter = createFlowController(base);
  const { authorizer, rbac, useAuthorizers } = createAuthorizer(config.authorizers, base);
  const impersonation = new Impersonation(authorizer, {
    isConstrained: features.enabled('ConstrainedImpersonation'),
  });

  // 3. Connections into the cluster: to kubelets, and through them to Services.
  const kubelets = new KubeletClient(flags);
  const dialPod = podDialer({ kubelets, lookup });
  const pick: PickEndpoint = async (service) => {
    const endpoint = await serviceEndpoint(service, base);
    const id = `${endpoint.host} ${endpoint.port} ${endpoint.pod?.metadata.uid}`;
    return { id, dial: (signal) => dialEndpoint(endpoint, signal, dialPod) };
  };
  const dial: DialService = async (service, signal) => (await pick(service)).dial(signal);
  const webhooks = new WebhookClient({
    dial,
    clock,
    ...(features.enabled('WebhookRoundTripLoadBalancing') && { pick }),
  });

  // 4. Stages for writes: admission, field-level authorization, and the allocation of IPs and ports.
  const admissionMetrics = new AdmissionMetrics(metrics, clock);
  const createNamespace = (name: string) => ensureAll(objects, [wantedNamespace(name)]);
  const manifests = new Manifests();
  const admission = new Admission([
    ...admissionPlugins(config.admission, {
      ...base,
      authorizer,
      webhooks,
      admissionMetrics,
      manifests,
      createNamespace,
    }),
    policyTypeChecking(base),
  ]);
  const guards = [
    escalationGuard(rbac, authorizer, lookup),
    ...PARTS.flatMap((part) => part.guard?.({ ...base, authorizer }) ?? []),
  ];
  const ips = new ServiceRanges(flags['service-cluster-ip-range'], lookup);
  const allocator = new ServiceAllocator({
    ...base,
    ips,
    ports: new PortRange(flags['service-node-port-range']),
  });
  const gaps = new GapWarnings();
  const registry: Registry = {
    objects,
    gated,
    gaps,
    admission,
    certificates: new CertificateMetrics(metrics),
    guards,
    allocators: [allocator],
    flags,
  };

  // 5. Handlers for resource verbs, and support for custom resources.
  const handlers = {
    ...reviewHandlers({ authenticator, authorizer, admission }),
    ...componentStatusHandlers(base),
    ...subresourceHandlers({ ...base, registry, kubelets, tokens, audiences: authenticator.audiences }),
  };
  const customResources = new CustomResources({
    ...base,
    callWebhook: (webhook, review) =>
      webhooks.post(webhook, JSON.stringify(review(random.uuid())), CONVERSION_SECONDS_MAX),
  });
  const backends = new Backends((service, tls) => new ServiceAgent(service, tls, { dial, clock }), flags);
  const aggregator = new Aggregator({ ...base, backends });

  // 6. Observability: health, discovery, metrics, the audit log and traces.
  const address = advertiseAddress(flags);
  const routes = nonResourceRoutes({ ...base, address, state, limiter, tokens, aggregator });
  const audit = config.audit && createAudit(config.audit, base);
  const ring = flags.tracing ? new TraceRing(clock.now().toString(36)) : undefined;
  if (ring !== undefined) routes.push(traceRoute(ring, authorizer, clock));

  // 7. The pipeline, which takes each request through all of the above.
  const pipeline = new Pipeline({
    ...base,
    authenticator,
    impersonation,
    limiter,
    authorizer,
    aggregator,
    dispatch: (call) => dispatch(call, registry, handlers),
    admitConnection: (call) => admitConnection(call, admission),
    nonResource: nonResourceHandler(routes),
    metrics: createMetrics(base, admissionMetrics),
    audit,
    ring,
  });

  // 8. Background workers, which `bootstrap` starts in this order.
  const clusterIP = must(ips.own[0]).first;
  const masterService = new MasterService({
    ...base,
    allocator,
    clusterIP,
    address,
    port: flags['secure-port'],
    serviceCidr: () => wantedServiceCidr(base),
    renewIdentity: features.enabled('APIServerIdentity')
      ? identityLease(objects, `${address}:${flags['secure-port']}`)
      : undefined,
    keepsEndpoints: flags['endpoint-reconciler-type'] !== 'none',
  });
  const workers = [
    new Compactor(base, flags['etcd-compaction-interval']),
    new IpAddressRepair(objects, lookup),
    customResources,
    aggregator,
  ];
  return {
    ...base,
    state,
    address,
    authenticator,
    authorities,
    joinParts,
    manifests,
    useAuthorizers,
    kubelets,
    webhooks,
    audit,
    pipeline,
    masterService,
    aggregator,
    workers,
  };
}

export type Parts = ReturnType<typeof createParts>;

/** Creates the parts from flags, including the optional parts that the flags enable. */
export async function loadParts(flags: ApiServerFlags, deps: ApiServerDeps): Promise<Parts> {
  const features = new FeatureGates(flags['feature-gates']);
  const { metrics = new Metrics() } = deps;
  const context = { ...deps, metrics, flags, features };
  const store = await wrapStore(deps.store, context);
  const config = readConfiguration(flags);
  const parts = createParts(config, { ...deps, metrics, store }, await loadTokenKeys(context));
  await parts.joinParts();
  await parts.manifests.follow(config.admission.manifestFolders ?? {}, parts);
  return parts;
}

/** An API server that does not listen on any port. Listeners and tests send their requests to `pipeline`. */
export class ApiServer {
  readonly pipeline: Parts['pipeline'];
  readonly objects: Parts['objects'];
  readonly lookup: Parts['lookup'];
  readonly kubelets: Parts['kubelets'];
  /** The address at which other components reach this server. */
  readonly address: string;
  readonly #parts: Parts;

  protected constructor(parts: Parts) {
    this.#parts = parts;
    this.pipeline = parts.pipeline;
    this.objects = parts.objects;
    this.lookup = parts.lookup;
    this.kubelets = parts.kubelets;
    this.address = parts.address;
  }

  /** Rejects if a flag, or a file that a flag refers to, is invalid. */
  static async create(flags: ApiServerFlags, deps: ApiServerDeps): Promise<ApiServer> {
    return new ApiServer(await loadParts(flags, deps));
  }

  /** The CAs whose client certificates the listeners accept. */
  get authorities(): ReturnType<Parts['authorities']> {
    return this.#parts.authorities();
  }
  get isBootstrapped(): boolean {
    return this.#parts.state.done.has('bootstrap');
  }
  get isStopping(): boolean {
    return this.#parts.state.isStopping;
  }

  /** Loads the cache, after which the server can serve requests. */
  async load(): Promise<void> {
    await this.objects.cache.start();
    if (this.objects.cache.isLoaded) this.#parts.state.done.add('cache');
  }

  /**
   * Creates the objects that every cluster has, and starts the background workers. `/readyz` succeeds once
   * this and `hook` have finished.
   */
  async bootstrap(hook?: () => Promise<void> | undefined): Promise<void> {
    const { store, objects, masterService, aggregator, workers, state, signal, log } = this.#parts;
    const run = (step: () => Promise<unknown>) => retryWhileEtcdIsSlow(step, this.#parts);
    await run(() =>
      ensureAll(objects, [
        ...wantedBasics(this.#parts),
        ...wantedPolicy(this.lookup.get(ClusterRoleBinding, 'system:discovery')),
        wantedAuthentication(this.authorities, this.#parts),
      ]),
    );
    state.done.add('defaultObjects');
    await run(() => repairClaims(store, objects));
    signal.throwIfAborted();
    await masterService.start();
    state.done.add('kubernetesService');
    await run(() => aggregator.register());
    state.done.add('localApiServices');
    signal.throwIfAborted();
    for (const worker of workers) worker.start();
    state.done.add('workers');
    await hook?.();
    state.done.add('bootstrap');
    log.info('bootstrapped');
  }

  /** Tells aggregated API servers to trust these CAs too. */
  publishAuthorities(authorities: Authorities): Promise<void> {
    return ensureAll(this.objects, [wantedAuthentication(authorities, this.#parts)]);
  }

  /** Makes `/readyz` fail from now on. */
  beginStop(): void {
    this.#parts.state.isStopping = true;
  }

  async stop(): Promise<void> {
    const { objects, masterService, workers, webhooks, audit } = this.#parts;
    for (const worker of workers) worker.stop();
    webhooks.close();
    this.kubelets.close();
    objects.cache.closeWatchers();
    try {
      await masterService.stop();
    } finally {
      objects.cache.stop();
      audit?.close();
    }
  }
}
