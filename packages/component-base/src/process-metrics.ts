/** The metrics that every member publishes. Members that share a process report the same values. */
import { readdirSync } from 'node:fs';
import { attempt } from './errors.ts';
import { internalErrorCount } from './internal-errors.ts';
import { counter, gauge, type Metrics } from './metrics.ts';
import { KUBERNETES_MINOR, KUBERNETES_VERSION } from './version.ts';

const CPU = counter('process_cpu_seconds_total', 'CPU time used by the process.');
const MEMORY = gauge('process_resident_memory_bytes', 'Resident memory.');
const STARTED = gauge('process_start_time_seconds', 'When the process started.');
const OPEN_FILES = gauge('process_open_fds', 'Open file descriptors.');
const INTERNAL_ERRORS = counter(
  'kubelab_internal_errors_total',
  'Requests, reconciliations and other work that failed because of a bug in kubelab.',
);
const BUILD = gauge('kubernetes_build_info', 'The version that is running.', [
  'git_version',
  'major',
  'minor',
]);

export function collectProcess(scrape: Metrics): void {
  const { user, system } = process.cpuUsage();
  scrape.set(CPU, {}, (user + system) / 1e6);
  scrape.set(MEMORY, {}, process.memoryUsage.rss());
  collectStartTime(scrape);
  // If the count is unknown, the gauge has no sample.
  const openFiles = attempt(() => readdirSync('/dev/fd').length);
  if (openFiles !== undefined) scrape.set(OPEN_FILES, {}, openFiles);
  scrape.set(INTERNAL_ERRORS, {}, internalErrorCount());
}

export function collectStartTime(scrape: Metrics): void {
  scrape.set(STARTED, {}, Math.round(performance.timeOrigin) / 1000);
}

export function collectBuildInfo(scrape: Metrics): void {
  scrape.set(BUILD, { git_version: KUBERNETES_VERSION, major: 1, minor: KUBERNETES_MINOR }, 1);
}
