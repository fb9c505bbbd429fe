/**
 * Makes Services work on one node. Normally, no process listens on a Service's cluster IP. Instead,
 * kube-proxy writes rules that make the kernel send each new connection to one of the Service's endpoints.
 *
 * `Proxy` watches Services and EndpointSlices. After a change, it compiles the rules again and applies the
 * difference. A `ProxyMode` does those two steps for one mechanism, such as nftables.
 *
 * In Kubernetes: `ProxyServer.Run` in cmd/kube-proxy/app/server.go, and `ServiceConfig` and
 * `EndpointSliceConfig` in pkg/proxy/config/config.go.
 */
import { EndpointSlice, type KubeObject, Node, Service, SERVICE_NAME_LABEL } from '@kubelab/api';
import type { DeepReadonly, Informer } from '@kubelab/client';
import type { IpFamily } from '@kubelab/component-base/ip';
import { type HealthCheck, healthChecks, type ServicePort, servicePorts } from '@kubelab/api/service-ports';
import { changedUdp, type UdpEndpoints } from './core/stale-flows.ts';
import type { NodeDeps } from './deps.ts';
import type { RuleReports } from './rule-reports.ts';
import { ServicePortList } from './service-port-list.ts';
import { SyncMetrics } from './sync-metrics.ts';
import { TableKeeper } from './table-keeper.ts';

/** A way to implement Services on a node. */
export interface ProxyMode<Rules = unknown> {
  /** The mode's name for `--proxy-mode`. */
  readonly name: string;
  /** The interval of periodic syncs without a change; undefined for none. */
  readonly syncPeriodMs?: number;
  compile(ports: readonly ServicePort[]): Rules;
  apply(before: Rules | undefined, after: Rules): Promise<void>;
  /**
   * Releases this process's resources. The rules stay in the kernel, so that Services keep working during a
   * restart.
   */
  stop?(): void;
}

export interface ProxyDeps extends NodeDeps {
  readonly mode: ProxyMode;
  /** The IP family that this proxy serves. Absent means IPv4. */
  readonly family?: IpFamily | undefined;
  /** The node's address in that family. */
  readonly nodeIp?: string | undefined;
  /** Called with the current health-check node ports. */
  onHealth?(checks: readonly HealthCheck[]): void;
  readonly reports?: RuleReports | undefined;
  /** Called when the rules of UDP ports have changed, to delete stale flows. */
  forgetUdp(endpoints: UdpEndpoints): Promise<void>;
}

const ZONE = 'topology.kubernetes.io/zone';

export class Proxy {
  readonly family: IpFamily;
  readonly modeName: string;
  readonly #deps: ProxyDeps;
  readonly #services: Informer<Service>;
  readonly #slices: Informer<EndpointSlice>;
  readonly #portList: ServicePortList;
  readonly #keeper: TableKeeper<unknown>;
  /**
   * `#ports` holds the Service ports whose rules are in the kernel. `#nextPorts` holds those whose rules are
   * about to be written.
   */
  #ports: readonly ServicePort[] | undefined;
  #nextPorts: readonly ServicePort[] = [];
  #report: ReturnType<RuleReports['begin']> | undefined;

  constructor(deps: ProxyDeps) {
    this.#deps = deps;
    this.#services = deps.informers.of(Service);
    this.#slices = deps.informers.of(EndpointSlice);
    this.#portList = new ServicePortList(deps.informers);
    const { clock, log, mode, nodeName, family = 'IPv4' } = deps;
    this.family = family;
    this.modeName = mode.name;
    // The Node is only needed for its zone, which endpoint hints refer to.
    const node = deps.informers.filtered(Node, { fieldSelector: `metadata.name=${nodeName}` });
    const metrics = new SyncMetrics(deps, mode.name, family);
    metrics.reportHealth(() => this.isHealthy);
    this.#keeper = new TableKeeper({
      table: family === 'IPv6' ? `${mode.name} (IPv6)` : mode.name,
      clock,
      log,
      syncPeriodMs: mode.syncPeriodMs,
      apply: (before, after) => metrics.measure(() => mode.apply(before, after)),
      compile: () => {
        metrics.begin();
        this.#report = deps.reports?.begin(mode.name);
        const zone = node.get(nodeName)?.metadata.labels?.[ZONE];
        // `servicePorts` ensures PROXY-1, PROXY-2 and PROXY-4.
        this.#nextPorts = this.#portList.current((services, slices) =>
          servicePorts(services, slices, nodeName, zone, family, deps.nodeIp),
        );
        return mode.compile(this.#nextPorts);
      },
      onApplied: () => this.#applied(),
    });
    const zoneChanged = () => {
      this.#portList.invalidate();
      this.#keeper.changed();
    };
    node.addHandler({
      onAdd: zoneChanged,
      onUpdate: (old, fresh) =>
        old.metadata.labels?.[ZONE] !== fresh.metadata.labels?.[ZONE] && zoneChanged(),
      onDelete: () => this.#portList.invalidate(),
    });
    const changed = ({ kind, metadata }: DeepReadonly<KubeObject>) => {
      if (!this.#services.hasSynced() || !this.#slices.hasSynced()) return;
      deps.reports?.changed(
        `${metadata.namespace}/${kind === Service.kind ? metadata.name : metadata.labels?.[SERVICE_NAME_LABEL]}`,
      );
      this.#keeper.changed();
    };
    for (const informer of [this.#services, this.#slices]) {
      informer.addHandler({ onAdd: changed, onUpdate: changed, onDelete: changed });
    }
  }

  /**
   * Call this once the caches have synced, because rules from an incomplete cache would break connections.
   */
  start(): Promise<void> {
    return this.#keeper.sync();
  }

  async stop(): Promise<void> {
    await this.#keeper.stop();
    this.#deps.mode.stop?.();
    this.#deps.reports?.stop();
  }

  /** Reports whether this node's rules are up to date. */
  get isHealthy(): boolean {
    return this.#keeper.isHealthy;
  }

  async #applied(): Promise<void> {
    this.#report?.(this.#ports ?? [], this.#nextPorts);
    const slices = (service: DeepReadonly<Service>) => this.#portList.slicesOf(service);
    const checks = healthChecks(this.#services.list(), slices, this.#deps.nodeName);
    this.#deps.onHealth?.(checks);
    const changed = changedUdp(this.#ports ?? [], this.#nextPorts);
    this.#ports = this.#nextPorts;
    if (changed.size > 0) await this.#deps.forgetUdp(changed);
  }
}
