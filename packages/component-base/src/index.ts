export * from './assert.ts';
export { ChurnMap } from './churn-map.ts';
export * from './clock.ts';
export * from './component.ts';
export * from './disk.ts';
export * from './duration.ts';
export * from './errors.ts';
export * from './flags.ts';
export { inGoWording } from './go-wording.ts';
export { HealthMetrics, healthReport, runHealthChecks } from './health.ts';
export * from './internal-errors.ts';
export * from './log.ts';
export {
  type Arguments,
  type ComponentContext,
  type ComponentOptions,
  type ConfigFile,
  type Notice,
  prepareMember,
  type RunningMember,
  startMember,
  type Surroundings,
} from './member.ts';
export {
  counter,
  DEFAULT_BUCKETS,
  exponentialBuckets,
  gauge,
  histogram,
  type Labels,
  type Metric,
  Metrics,
  METRICS_CONTENT_TYPE,
  type Series,
  SERIES_MAX,
} from './metrics.ts';
export { oncePer } from './once-per.ts';
export { collectBuildInfo } from './process-metrics.ts';
export { QueueMetrics } from './queue-metrics.ts';
export * from './random.ts';
export { readAtMost } from './read-at-most.ts';
export { realClock, TIMER_MS_MAX } from './real-clock.ts';
export { realDisk } from './real-disk.ts';
export { realRandom } from './real-random.ts';
export { quietWorkers, stepBack } from './priorities.ts';
export * from './tcp.ts';
export { Traffic } from './traffic.ts';
export { isTuned, keepHeapSmall } from './tuning.ts';
export { withSourceLines } from './source-lines.ts';
export { setV8Flag } from './v8-flags.ts';
export { KUBERNETES_MINOR, KUBERNETES_VERSION } from './version.ts';
