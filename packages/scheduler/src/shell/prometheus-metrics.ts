import { type Pod, podLimits, podRequests } from '@kubelab/api';
import type { Lister } from '@kubelab/client';
import {
  type Clock,
  counter,
  exponentialBuckets,
  gauge,
  histogram,
  type Metrics,
} from '@kubelab/component-base';
import type { QueuedPod, SchedulingQueue } from '../core/queue.ts';

export type AttemptResult = 'scheduled' | 'unschedulable' | 'error';

/** What the scheduler reports for its metrics. */
export interface SchedulerMetrics {
  watchQueue(queue: Pick<SchedulingQueue, 'counts'>): void;
  watchPods?(pods: Lister<Pod>): void;
  /** The pod has entered the active queue. */
  activated?(queued: QueuedPod): void;
  /** The scheduling algorithm has chosen a node, or found none. */
  decided?(tookMs: number): void;
  attempted(result: AttemptResult, profile: string, tookMs: number): void;
  bound?(queued: QueuedPod): void;
  preempted(victimCount: number): void;
}

const BUCKETS = exponentialBuckets(0.001, 2, 15);
const ATTEMPTS = counter('scheduler_schedule_attempts_total', 'Attempts to schedule pods.', [
  'result',
  'profile',
]);
const ATTEMPT = histogram(
  'scheduler_scheduling_attempt_duration_seconds',
  'Duration of an attempt: the algorithm and the binding.',
  ['result', 'profile'],
  BUCKETS,
);
const ALGORITHM = histogram(
  'scheduler_scheduling_algorithm_duration_seconds',
  'Time to filter and score the nodes for a pod.',
  [],
  BUCKETS,
);
const POD_DURATION = histogram(
  'scheduler_pod_scheduling_sli_duration_seconds',
  'Time from when a pod first entered the active queue until it was bound.',
  ['attempts'],
  exponentialBuckets(0.01, 2, 20),
);
const POD_ATTEMPTS = histogram(
  'scheduler_pod_scheduling_attempts',
  'Attempts that a bound pod needed.',
  [],
  exponentialBuckets(1, 2, 5),
);
const VICTIMS = histogram(
  'scheduler_preemption_victims',
  'Pods evicted by one preemption.',
  [],
  exponentialBuckets(1, 2, 7),
);
const PREEMPTIONS = counter('scheduler_preemption_attempts_total', 'Preemptions that found victims.');
const PENDING = gauge(
  'scheduler_pending_pods',
  'Pods in each queue: active, backoff, unschedulable and gated.',
  ['queue'],
);
const RESOURCE = ['namespace', 'pod', 'node', 'scheduler', 'priority', 'resource', 'unit'] as const;
const REQUEST = gauge(
  'kube_pod_resource_request',
  "A pod's total request. Served at `/metrics/resources`.",
  RESOURCE,
);
const LIMIT = gauge(
  'kube_pod_resource_limit',
  "A pod's total limit. Served at `/metrics/resources`.",
  RESOURCE,
);

/** From this number of attempts on, pods share one series. */
const ATTEMPTS_MAX = 15;

export function prometheusMetrics(metrics: Metrics, clock: Clock): SchedulerMetrics {
  const activeSinceMs = new WeakMap<QueuedPod, number>();
  for (const metric of [ALGORITHM, POD_ATTEMPTS, VICTIMS, PREEMPTIONS]) metrics.series(metric, {});
  return {
    watchQueue: (watched) =>
      metrics.onScrape((scrape) => {
        for (const [queue, count] of Object.entries(watched.counts())) scrape.set(PENDING, { queue }, count);
      }),
    watchPods: (pods) => metrics.page('resources').onScrape((scrape) => collectResources(scrape, pods)),
    activated(queued) {
      if (!activeSinceMs.has(queued)) activeSinceMs.set(queued, clock.monotonic());
    },
    decided: (tookMs) => metrics.observe(ALGORITHM, {}, tookMs / 1000),
    attempted(result, profile, tookMs) {
      metrics.add(ATTEMPTS, { result, profile });
      metrics.observe(ATTEMPT, { result, profile }, tookMs / 1000);
    },
    bound(queued) {
      const { attemptCount } = queued;
      const attempts = attemptCount < ATTEMPTS_MAX ? attemptCount : `${ATTEMPTS_MAX}+`;
      const sinceMs = activeSinceMs.get(queued);
      metrics.observe(POD_ATTEMPTS, {}, attemptCount);
      if (sinceMs !== undefined)
        metrics.observe(POD_DURATION, { attempts }, (clock.monotonic() - sinceMs) / 1000);
    },
    preempted(victimCount) {
      metrics.add(PREEMPTIONS, {});
      metrics.observe(VICTIMS, {}, victimCount);
    },
  };
}

function collectResources(scrape: Metrics, pods: Lister<Pod>): void {
  for (const pod of pods.list()) {
    const { namespace = '', name } = pod.metadata;
    const { nodeName: node = '', schedulerName: scheduler = '', priority = '' } = pod.spec;
    for (const [metric, amounts] of [
      [REQUEST, podRequests(pod)],
      [LIMIT, podLimits(pod)],
    ] as const)
      for (const [resource, amount] of Object.entries(amounts)) {
        const labels = { namespace, pod: name, node, scheduler, priority, resource, unit: unitOf(resource) };
        if (amount > 0) scrape.set(metric, labels, resource === 'cpu' ? amount / 1000 : amount);
      }
  }
}

function unitOf(resource: string): string {
  if (resource === 'cpu') return 'cores';
  return /^(memory$|ephemeral-storage$|hugepages-)/.test(resource) ? 'bytes' : '';
}
