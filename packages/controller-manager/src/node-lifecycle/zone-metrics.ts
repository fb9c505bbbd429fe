/**
 * Reports the size and health of each zone, and counts the nodes that were tainted to evict their pods.
 *
 * In Kubernetes: pkg/controller/nodelifecycle/metrics.go.
 */
import { counter, gauge, type Metrics } from '@kubelab/component-base';
import { type CachedNode, readiness } from './plan.ts';
import { isCounted, zoneOf } from './zones.ts';

const SIZE = gauge('node_collector_zone_size', 'Nodes in each zone.', ['zone']);
const UNHEALTHY = gauge('node_collector_unhealthy_nodes_in_zone', 'Nodes that are not Ready.', ['zone']);
const HEALTH = gauge('node_collector_zone_health', 'The percentage of nodes that are Ready.', ['zone']);
const EVICTIONS = counter('node_collector_evictions_total', 'Nodes that were tainted to evict their pods.', [
  'zone',
]);

/** As in upstream, the label is empty for nodes that have neither a region nor a zone. */
const labelOf = (node: CachedNode): string => zoneOf(node).replace(/^:$/, '');

export function collectZones(scrape: Metrics, nodes: readonly CachedNode[]): void {
  for (const [zone, all] of Map.groupBy(nodes.filter(isCounted), labelOf)) {
    const readyCount = all.filter((node) => readiness(node) === 'True').length;
    scrape.set(SIZE, { zone }, all.length);
    scrape.set(UNHEALTHY, { zone }, all.length - readyCount);
    scrape.set(HEALTH, { zone }, (100 * readyCount) / all.length);
    // The counter starts at zero, so that `increase` sees the first eviction. A stored count replaces this.
    scrape.set(EVICTIONS, { zone }, 0);
  }
}

export function countEviction(metrics: Metrics | undefined, node: CachedNode): void {
  metrics?.add(EVICTIONS, { zone: labelOf(node) });
}
