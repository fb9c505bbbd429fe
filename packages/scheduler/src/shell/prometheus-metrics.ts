import { Counter, Gauge, Histogram, Registry } from '@kubelab/component-base/metrics';
import type { SchedulingQueue } from '../core/queue.ts';

export type AttemptResult = 'scheduled' | 'unschedulable' | 'error';

/** The scheduler's metrics. The metrics library is only loaded if they can be scraped. */
export interface SchedulerMetrics {
  watchQueue(queue: Pick<SchedulingQueue, 'counts'>): void;
  attempted(result: AttemptResult, profile: string, tookMs: number): void;
  preempted(victimCount: number): void;
}

/** Creates the scheduler's Prometheus metrics, which have the same names as upstream's. */
export function prometheusMetrics(): { readonly metrics: SchedulerMetrics; readonly registry: Registry } {
  const registry = new Registry();
  const registers = [registry];
  let queue: Pick<SchedulingQueue, 'counts'> | undefined;
  const attempts = new Counter({
    name: 'scheduler_schedule_attempts_total',
    help: 'Number of attempts to schedule pods, by the result.',
    labelNames: ['result', 'profile'],
    registers,
  });
  const durations = new Histogram({
    name: 'scheduler_scheduling_attempt_duration_seconds',
    help: 'Scheduling attempt latency in seconds (scheduling algorithm + binding)',
    labelNames: ['result', 'profile'],
    buckets: Array.from({ length: 15 }, (_, index) => 0.001 * 2 ** index),
    registers,
  });
  const victims = new Histogram({
    name: 'scheduler_preemption_victims',
    help: 'Number of selected preemption victims',
    buckets: [1, 2, 4, 8, 16, 32, 64],
    registers,
  });
  const preemptions = new Counter({
    name: 'scheduler_preemption_attempts_total',
    help: 'Total preemption attempts in the cluster till now',
    registers,
  });
  void new Gauge({
    name: 'scheduler_pending_pods',
    help: 'Number of pending pods, by the queue type.',
    labelNames: ['queue'],
    registers,
    collect() {
      for (const [name, count] of Object.entries(queue?.counts() ?? {})) this.set({ queue: name }, count);
    },
  });
  const metrics: SchedulerMetrics = {
    watchQueue(watched) {
      queue = watched;
    },
    attempted(result, profile, tookMs) {
      attempts.inc({ result, profile });
      durations.observe({ result, profile }, tookMs / 1000);
    },
    preempted(victimCount) {
      preemptions.inc();
      victims.observe(victimCount);
    },
  };
  return { metrics, registry };
}
