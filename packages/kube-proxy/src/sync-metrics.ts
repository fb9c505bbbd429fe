import { type DeepReadonly, EndpointSlice } from '@kubelab/api';
import { counter, exponentialBuckets, gauge, histogram, Metrics } from '@kubelab/component-base';
import type { IpFamily } from '@kubelab/component-base/ip';
import type { NodeDeps } from './deps.ts';

const steps = (first: number, step: number, count: number) =>
  Array.from({ length: count }, (_, at) => first + at * step);

const SYNC = histogram(
  'kubeproxy_sync_proxy_rules_duration_seconds',
  'Time to compile and apply the rules.',
  ['ip_family'],
  exponentialBuckets(0.001, 2, 15),
);
const PROGRAMMING = histogram(
  'kubeproxy_network_programming_duration_seconds',
  'Time from the change of a pod or Service until its endpoints are in the rules. The start is rounded down to a second.',
  ['ip_family'],
  [0.25, 0.5, ...steps(1, 1, 59), ...steps(60, 5, 12), ...steps(120, 30, 7)],
);
const LAST_SYNC = gauge(
  'kubeproxy_sync_proxy_rules_last_timestamp_seconds',
  'When the rules were last applied.',
  ['ip_family'],
);
const ENDPOINT_CHANGES = counter(
  'kubeproxy_sync_proxy_rules_endpoint_changes_total',
  'Changes to EndpointSlices.',
);
const IN_PLACE = gauge(
  'kubeproxy_rules_in_place',
  "1 if the kernel's rules are in sync with the Services, otherwise 0.",
  ['mode', 'ip_family'],
);

const TRIGGER_TIME = 'endpoints.kubernetes.io/last-change-trigger-time';

type CachedSlice = DeepReadonly<EndpointSlice>;

/** Measures the syncs of one IP family's rules. */
export class SyncMetrics {
  readonly #deps: NodeDeps;
  readonly #metrics: Metrics;
  readonly #labels: { readonly mode: string; readonly ip_family: IpFamily };
  /**
   * The earliest change of each EndpointSlice that no sync has seen yet, and of those that are being applied.
   */
  #unseen = new Map<string, number>();
  #applying = new Map<string, number>();
  #startMs = 0;

  constructor(deps: NodeDeps, mode: string, family: IpFamily) {
    this.#deps = deps;
    this.#metrics = deps.metrics ?? new Metrics();
    this.#labels = { mode, ip_family: family };
    for (const metric of [SYNC, PROGRAMMING]) this.#metrics.series(metric, this.#labels);
    const sinceMs = deps.clock.now();
    const changed = (slice: CachedSlice, old?: CachedSlice) => {
      if (slice.addressType !== family) return;
      this.#metrics.add(ENDPOINT_CHANGES, {});
      const time = slice.metadata.annotations?.[TRIGGER_TIME] ?? '';
      const { uid } = slice.metadata;
      // Changes from before this process started would measure its downtime.
      const isNew = time !== old?.metadata.annotations?.[TRIGGER_TIME] && Date.parse(time) > sinceMs;
      if (isNew && !this.#unseen.has(uid)) this.#unseen.set(uid, Date.parse(time));
    };
    deps.informers.of(EndpointSlice).addHandler({
      onAdd: (slice) => changed(slice),
      onUpdate: (old, slice) => changed(slice, old),
      onDelete: ({ metadata: { uid }, addressType }) => {
        if (addressType === family) this.#metrics.add(ENDPOINT_CHANGES, {});
        for (const times of [this.#unseen, this.#applying]) times.delete(uid);
      },
    });
  }

  /** Call this when a sync reads the caches. */
  begin(): void {
    this.#startMs = this.#deps.clock.monotonic();
    this.#applying = new Map([...this.#unseen, ...this.#applying]);
    this.#unseen = new Map();
  }

  async measure(apply: () => Promise<void>): Promise<void> {
    const { clock } = this.#deps;
    try {
      await apply();
    } finally {
      this.#metrics.observe(SYNC, this.#labels, (clock.monotonic() - this.#startMs) / 1000);
    }
    const nowMs = clock.now();
    this.#metrics.set(LAST_SYNC, this.#labels, nowMs / 1000);
    for (const atMs of this.#applying.values())
      this.#metrics.observe(PROGRAMMING, this.#labels, (nowMs - atMs) / 1000);
    this.#applying.clear();
  }

  reportHealth(isHealthy: () => boolean): void {
    this.#metrics.onScrape((scrape) => scrape.set(IN_PLACE, this.#labels, Number(isHealthy())));
  }
}
