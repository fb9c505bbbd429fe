/**
 * Terminates the pods when the node shuts down, in upstream's order: regular pods first, then critical ones
 * in the remaining time.
 */
import type { KubeletContext } from '../context.ts';
import { isCritical } from '../core/eviction.ts';
import { GRACE_SECONDS_DEFAULT, type PodObject } from '../core/types.ts';
import type { KubeletFlags } from '../flags.ts';
import type { NodeReporter } from './node-reporter.ts';

/** Upstream's reason and message (`pkg/kubelet/nodeshutdown`). */
const TERMINATED = {
  reason: 'Terminated',
  message: 'Pod was terminated in response to imminent node shutdown.',
  isDisruption: true,
};

export interface ShutdownPeriods {
  /** The total grace period for all pods. */
  readonly totalMs: number;
  /** The part of `totalMs` that is reserved for critical pods. */
  readonly criticalMs: number;
  /** Replaces the two groups. Each entry is for the pods from its priority upwards, lowest first. */
  readonly byPriority?: readonly { readonly priority: number; readonly periodMs: number }[];
}

const POLL_MS = 100;
/** The taint that `kubelab stop` adds before it shuts a node down. */
const STOPPING_TAINT = 'kubelab.dev/stopping';

/** How long the node waits for its pods' final statuses to be written before it shuts down. */
const STATUS_MS = 2000;

/**
 * Returns the shutdown grace periods. If `--shutdown-grace-period` is not set, default periods apply when the
 * whole node shuts down. If only the kubelet stops, there is no such default, and the pods keep running.
 */
export function shutdownPeriods(flags: KubeletFlags, isNodeShutdown: boolean): ShutdownPeriods {
  const byPriority = flags['shutdown-grace-period-by-pod-priority']
    .map((pair) => pair.split('=').map(Number))
    .map(([priority = 0, seconds = 0]) => ({ priority, periodMs: seconds * 1000 }))
    .sort((a, b) => a.priority - b.priority);
  if (byPriority.length > 0)
    return {
      totalMs: byPriority.reduce((sum, { periodMs }) => sum + periodMs, 0),
      criticalMs: 0,
      byPriority,
    };

  const totalMs = flags['shutdown-grace-period'];
  if (totalMs === 0 && isNodeShutdown) return { totalMs: 15_000, criticalMs: 5_000 };
  return { totalMs, criticalMs: flags['shutdown-grace-period-critical-pods'] };
}

interface ShutdownDeps extends KubeletContext {
  readonly reporter: NodeReporter;
  readonly statuses: { flush(podUid: string): Promise<void> };
}

export async function shutDown(deps: ShutdownDeps, periods: ShutdownPeriods): Promise<void> {
  const { clock, reporter, statuses, workers } = deps;
  workers.isClosed = true;
  const before = workers.admitted();
  // As in upstream, become NotReady first. Otherwise the scheduler sends replacement pods here, which are
  // rejected and replaced in a loop. A node that is already tainted stays Ready, so that its DNS server is
  // used.
  if (reporter.node?.spec?.taints?.some(({ key }) => key === STOPPING_TAINT) !== true)
    reporter.update({ isShuttingDown: true });
  await endPods(deps, periods);
  reporter.update({ isShuttingDown: true });
  // The wait has a timeout, because the API server may be down, for example if it was one of this node's
  // static pods.
  const written = Promise.all(before.map(({ metadata }) => statuses.flush(metadata.uid)));
  await Promise.race([written, clock.sleep(STATUS_MS)]);
}

/** Returns the groups of pods, in the order in which they terminate. */
function groupsOf({ totalMs, criticalMs, byPriority }: ShutdownPeriods) {
  if (byPriority === undefined)
    return [
      { name: 'ordinary', isMember: (pod: PodObject) => !isCritical(pod), periodMs: totalMs - criticalMs },
      { name: 'critical', isMember: isCritical, periodMs: criticalMs },
    ];

  // A pod below the lowest priority belongs to the first group.
  const indexOf = ({ spec }: PodObject) =>
    Math.max(
      0,
      byPriority.findLastIndex(({ priority }) => priority <= (spec.priority ?? 0)),
    );
  return byPriority.map(({ priority, periodMs }, index) => ({
    name: `priority ${priority}`,
    isMember: (pod: PodObject) => indexOf(pod) === index,
    periodMs,
  }));
}

export async function endPods(
  { clock, log, workers }: Pick<KubeletContext, 'clock' | 'log' | 'workers'>,
  periods: ShutdownPeriods,
): Promise<void> {
  for (const { name, isMember, periodMs } of groupsOf(periods)) {
    const left = () => workers.admitted().filter(isMember);
    const count = left().length;
    if (count === 0) continue;
    log.info('terminating pods for node shutdown', { group: name, count, periodMs });
    for (const pod of left()) {
      const asked = pod.spec.terminationGracePeriodSeconds ?? GRACE_SECONDS_DEFAULT;
      workers.evict(pod, TERMINATED, Math.min(asked, Math.floor(periodMs / 1000)));
    }
    const untilMs = clock.monotonic() + periodMs;
    while (left().length > 0 && clock.monotonic() < untilMs) await clock.sleep(POLL_MS);
  }
}
