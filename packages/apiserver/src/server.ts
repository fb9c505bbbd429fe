import {
  ClusterRole,
  ClusterRoleBinding,
  Event,
  PersistentVolumeClaim,
  Pod,
  ResourceSlice,
  type ResourceType,
  Role,
  RoleBinding,
} from '@kubelab/api';
import { type Clock, type Logger, metricsText, must, type Random, rfc3339 } from '@kubelab/component-base';
import { FeatureGates } from '@kubelab/component-base/feature-gates';
import { Admission } from './admission/plugin.ts';
import { admitConnection } from './admission/connection.ts';
import { admissionPlugins } from './admission/plugins.ts';
import { WebhookClient } from './admission/webhooks/client.ts';
import { AdmissionMetrics } from './admission/metrics.ts';
import { Audit } from './audit/audit.ts';
import { auditSink } from './audit/sinks.ts';
import { Aggregator } from './aggregation/aggregator.ts';
import { Backends } from './aggregation/backends.ts';
import { Authenticator } from './authn/authenticator.ts';
import { BootstrapTokens } from './authn/bootstrap-token.ts';
import { Impersonation } from './authn/impersonation.ts';
import { LegacyServiceAccountTokens } from './authn/legacy-token.ts';
import { ServiceAccountTokens } from './authn/service-account.ts';
import type { Authentication } from './authn/jwt-config.ts';
import { OidcIssuers } from './authn/oidc.ts';
import { TokenFile } from './authn/token-file.ts';
import { TokenWebhook } from './authn/token-webhook.ts';
import { UnionAuthorizer } from './authz/authorizer.ts';
import { authorizerChain } from './authz/chain.ts';
import type { AuthorizerEntry } from './authz/configuration.ts';
import { escalationGuard } from './authz/escalation.ts';
import { NodeAuthorizer } from './authz/node.ts';
import { Rbac } from './authz/rbac.ts';
import { wantedAuthentication, wantedBasics, wantedNamespace } from './bootstrap/basics.ts';
import { Ensure } from './bootstrap/ensure.ts';
import { MasterService } from './bootstrap/kubernetes-service.ts';
import { wantedPolicy } from './bootstrap/policy.ts';
import type { ApiServerConfig } from './config.ts';
import { CustomResources } from './custom-resources/controller.ts';
import { withOwnRules } from './custom-resources/own-rules.ts';
import { Served } from './custom-resources/served.ts';
import { deviceAccessGuard } from './devices/access-guard.ts';
import { markDangling } from './flow-control/dangling.ts';
import { FlowController } from './flow-control/flow-controller.ts';
import { KubeletClient } from './kubelet/client.ts';
import { RequestMetrics } from './metrics.ts';
import { METRICS_RESOURCES } from './metrics-api/kinds.ts';
import { NonResourceHandler } from './non-resource/handler.ts';
import { nonResourceRoutes } from './non-resource/routes.ts';
import { Pipeline } from './pipeline.ts';
import { podDialer } from './proxy/dial-pod.ts';
import { Dispatcher } from './registry/dispatch.ts';
import { Lookup, served as servedBuiltIn } from './registry/lookup.ts';
import { Objects } from './registry/objects.ts';
import { BY_NODE } from './registry/read.ts';
import type { Registry } from './registry/registry.ts';
import { ServiceAllocator } from './services/allocator.ts';
import { dialEndpoint, serviceEndpoint } from './services/dial-service.ts';
import { PortRange } from './services/port-range.ts';
import { repairClaims } from './services/repair-claims.ts';
import { IpAddressRepair } from './services/repair-ip-addresses.ts';
import { type DialService, ServiceAgent } from './services/service-agent.ts';
import { ServiceRanges } from './services/service-ranges.ts';
import { Compactor } from './store/compactor.ts';
import { SharedLease } from './store/shared-lease.ts';
import type { Store } from './store/store.ts';
import { subresourceHandlers } from './subresources/index.ts';
import { withStoredVersions } from './versions/built-in.ts';
import { GatedRules } from './versions/gated-rules.ts';
import { enabledResources } from './versions/runtime-config.ts';
import { componentStatusHandlers } from './virtual/component-statuses.ts';
import { reviewHandlers } from './virtual/reviews.ts';

export interface ApiServerDeps {
  readonly store: Store;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
}

const CONVERSION_SECONDS_MAX = 30;

/** Connects all parts of the server except the listeners. Tests send requests to `pipeline`. */
export class ApiServer {
  readonly pipeline: Pipeline;
  readonly objects: Objects;
  readonly kubelets: KubeletClient;
  readonly lookup: Lookup;
  /** Both put a changed configuration into use, and throw an Error without an effect if it is invalid. */
  readonly useAuthentication: (config: Authentication) => void;
  readonly useAuthorizers: (entries: readonly AuthorizerEntry[]) => void;
  readonly #config: ApiServerConfig;
  readonly #log: Logger;
  readonly #store: Store;
  readonly #audit: Audit | undefined;
  readonly #webhooks: WebhookClient;
  readonly #compactor: Compactor;
  readonly #customResources: CustomResources;
  readonly #aggregator: Aggregator;
  readonly #masterService: MasterService;
  readonly #ipAddresses: IpAddressRepair;
  #isBootstrapped = false;
  #isStopping = false;

  constructor(config: ApiServerConfig, deps: ApiServerDeps) {
    const { clock, random, log, store } = deps;
    this.#config = config;
    this.#log = log;
    this.#store = store;
    // Storage: one cache of everything, with indexes for frequent requests.
    const features = new FeatureGates(config.featureGates);
    const gated = new GatedRules(features);
    const published = withStoredVersions(gated.served(enabledResources(config.runtimeConfig)));
    const builtIn = [...withOwnRules(published, () => rfc3339(clock.now())), ...METRICS_RESOURCES];
    const objects = new Objects(deps, builtIn);
    const served = new Served(builtIn, () => objects.upToDate());
    const lookup = new Lookup(objects);
    lookup.cache(Pod).addIndex(BY_NODE, (pod) => [(pod as Pod).spec.nodeName ?? '']);
    const eventLease = new SharedLease(store, clock, config.eventTtlMs);
    objects.setLease(servedBuiltIn(Event), () => eventLease.get());
    const ips = new ServiceRanges(config.serviceClusterIpRange, lookup);
    const allocator = new ServiceAllocator({
      ips,
      ports: new PortRange(config.serviceNodePortRange),
      clock,
      random,
      lookup,
    });

    // Authentication and authorization.
    const cacheOf = (type: ResourceType) => lookup.cache(type);
    const rbac = new Rbac({
      roles: cacheOf(Role),
      clusterRoles: cacheOf(ClusterRole),
      roleBindings: cacheOf(RoleBinding),
      clusterRoleBindings: cacheOf(ClusterRoleBinding),
    });
    const node = new NodeAuthorizer({
      pods: cacheOf(Pod),
      persistentVolumeClaims: cacheOf(PersistentVolumeClaim),
      // Only looked up when it is needed, because the group can be disabled.
      get resourceSlices() {
        return cacheOf(ResourceSlice);
      },
    });
    const { security } = config;
    const chainOf = (entries: readonly AuthorizerEntry[]) =>
      authorizerChain(entries, { ...security, node, rbac, clock, log });
    const authorizer = new UnionAuthorizer(chainOf(security.authorizers), () => objects.catchUp());
    const tokens = new ServiceAccountTokens({ ...config, lookup, clock, random });
    const legacyTokens = new LegacyServiceAccountTokens({ ...config, lookup, clock });
    const oidc = new OidcIssuers(security.jwtIssuers, { clock, log });
    const authenticator = new Authenticator({
      tokens: [
        ...(config.tokenFile === undefined ? [] : [new TokenFile(config.tokenFile)]),
        tokens,
        legacyTokens,
        ...(security.bootstrapTokens ? [new BootstrapTokens({ lookup, clock })] : []),
        oidc,
        ...(security.tokenWebhook === undefined
          ? []
          : [new TokenWebhook(security.tokenWebhook.remote, { ...security.tokenWebhook, clock, log })]),
      ],
      audiences: config.audiences,
      clock,
      requestHeader: security.requestHeader,
      anonymous: security.anonymous,
    });
    this.useAuthentication = ({ jwtIssuers, anonymous }) => {
      oidc.use(jwtIssuers);
      authenticator.anonymous = anonymous;
    };
    this.useAuthorizers = (entries) => authorizer.use(chainOf(entries));

    // Admission and other steps of a write.
    this.kubelets = new KubeletClient(config.kubelet);
    const dialPod = podDialer({ kubelets: this.kubelets, lookup });
    const dial: DialService = async (service, signal) =>
      dialEndpoint(await serviceEndpoint(service, { lookup, random }), signal, dialPod);
    this.#webhooks = new WebhookClient({ dial, clock });
    const admissionMetrics = new AdmissionMetrics();
    const webhookDeps = { webhooks: this.#webhooks, admissionMetrics };
    const admission = new Admission(
      admissionPlugins(
        {
          ...config,
          ...webhookDeps,
          lookup,
          authorizer,
          clock,
          random,
          kinds: () => served.all,
          features,
          createNamespace: (name) => new Ensure(objects).all([wantedNamespace(name)]),
          configuration: config.admissionConfiguration,
          upToDate: () => objects.upToDate(),
        },
        config.admissionPlugins,
      ),
    );
    const registry: Registry = {
      objects,
      gated,
      admission,
      allocators: [allocator],
      guards: [
        escalationGuard(rbac, authorizer, lookup),
        deviceAccessGuard({
          lookup,
          authorizer,
          isGranular: features.enabled('DRAResourceClaimGranularStatusAuthorization'),
        }),
      ],
    };
    const dispatcher = new Dispatcher(registry, {
      ...reviewHandlers({ authenticator, authorizer }),
      ...componentStatusHandlers({ objects, lookup }),
      ...subresourceHandlers({
        registry,
        lookup,
        tokens,
        kubelets: this.kubelets,
        audiences: config.audiences,
        tokenSecondsMax: config.tokenSecondsMax,
        extendsTokens: config.extendsTokens,
      }),
    });

    this.#customResources = new CustomResources({
      objects,
      served,
      callWebhook: (webhook, review) =>
        this.#webhooks.post(webhook, JSON.stringify(review(random.uuid())), CONVERSION_SECONDS_MAX),
    });

    this.#aggregator = new Aggregator({
      objects,
      served,
      lookup,
      backends: new Backends(
        (service, tls) => new ServiceAgent(service, tls, { dial, clock }),
        config.frontProxy,
      ),
    });

    const metrics = new RequestMetrics(({ group, version, resource, subresource }) => {
      const found = served.find(group, version, resource);
      return subresource === '' || found?.subresources.some(({ name }) => name === subresource) === true
        ? found !== undefined
        : false;
    });
    metrics.append(admissionMetrics);
    metrics.append({ text: () => metricsText([features.metrics]) });
    const limiter = new FlowController({
      lookup,
      clock,
      requestsMax: security.requestsMax,
      listBytes: ({ group, version, resource }) => {
        const found = served.find(group, version, resource);
        return found?.isStored === true ? objects.of(found).estimatedBytes : 0;
      },
      onChange: () =>
        void markDangling(objects, lookup).catch((error: unknown) =>
          log.debug('the status of flow schemas is not up to date', { err: error }),
        ),
    });
    this.#audit =
      security.audit === undefined
        ? undefined
        : new Audit({
            policy: security.audit.policy,
            sink: auditSink(security.audit, { clock, log }),
            clock,
          });
    const routes = nonResourceRoutes({
      store,
      config,
      objects,
      metrics,
      limiter,
      tokens,
      clock,
      served,
      features,
      aggregator: this.#aggregator,
      state: this,
    });
    this.objects = objects;
    this.lookup = lookup;
    this.pipeline = new Pipeline({
      ...deps,
      authenticator,
      authorizer,
      impersonation: new Impersonation(authorizer, {
        isConstrained: features.enabled('ConstrainedImpersonation'),
      }),
      dispatcher,
      limiter,
      audit: this.#audit,
      admitConnection: (call) => admitConnection(call, admission),
      metrics,
      served,
      aggregator: this.#aggregator,
      nonResource: new NonResourceHandler(routes),
    });
    this.#compactor = new Compactor(deps, config.compactionIntervalMs);
    this.#ipAddresses = new IpAddressRepair(objects, lookup);
    this.#masterService = new MasterService({
      store,
      objects,
      allocator,
      clock,
      log,
      clusterIP: must(ips.own[0]).first,
      address: config.advertiseAddress,
      port: config.securePort,
    });
  }

  /** Whether the objects that every cluster has were created. */
  get isBootstrapped(): boolean {
    return this.#isBootstrapped;
  }

  get isStopping(): boolean {
    return this.#isStopping;
  }

  /** Loads the cache. After that, requests are answered. */
  load(): Promise<void> {
    return this.objects.cache.start();
  }

  /** Creates the objects that every cluster has, and starts the work in the background. */
  async bootstrap(): Promise<void> {
    const ensure = new Ensure(this.objects);
    await ensure.all([
      ...wantedBasics({ ...this.#config, nowMs: this.objects.clock.now() }),
      ...wantedPolicy(),
      ...wantedAuthentication(this.#config),
    ]);
    await repairClaims(this.#store, this.objects);
    await this.#masterService.start(ensure);
    this.#compactor.start();
    this.#ipAddresses.start();
    this.#customResources.start();
    this.#aggregator.start();
    this.#isBootstrapped = true;
    this.#log.info('bootstrapped');
  }

  /** Lets `/readyz` fail from now on. */
  beginStop(): void {
    this.#isStopping = true;
  }

  async stop(): Promise<void> {
    this.#compactor.stop();
    this.#ipAddresses.stop();
    this.#webhooks.close();
    this.#customResources.stop();
    this.#aggregator.stop();
    this.objects.cache.closeWatchers();
    await this.#masterService.stop();
    this.objects.cache.stop();
    this.#audit?.close();
  }
}
