/** Leader election as the scheduler and the controller manager use it, with upstream's flags. */
import { hostname } from 'node:os';
import { type ComponentContext, type FlagSpecs, gauge, Metrics } from '@kubelab/component-base';
import type { LeaderElectionOptions } from '../types.ts';
import { keepAnnotations } from './keep-annotations.ts';
import { runLeaderElection } from './leader-election.ts';

export const leaderElectionFlags = {
  'leader-elect': {
    type: 'boolean',
    default: true,
    description: 'run only while this instance holds the Lease, so that several replicas can be started',
  },
  'leader-elect-lease-duration': {
    type: 'duration',
    default: 15_000,
    description: 'how long other instances wait before they take over a Lease that is not renewed',
  },
  'leader-elect-renew-deadline': {
    type: 'duration',
    default: 10_000,
    description: 'how long the leader tries to renew its Lease before it gives up',
  },
  'leader-elect-retry-period': {
    type: 'duration',
    default: 2_000,
    description: 'the time between two attempts to take or renew the Lease',
  },
  'leader-elect-resource-namespace': {
    type: 'string',
    default: 'kube-system',
    description: 'the namespace of the Lease',
  },
  'leader-elect-identity': {
    type: 'string',
    description: 'the name of this instance in the Lease; default: the host name and a random part',
  },
} as const satisfies FlagSpecs;

/** The `reason` of the log entry by which tools tell an exit after a lost election from a crash. */
export const LEADERSHIP_LOST = 'LeadershipLost';

const IS_LEADER = gauge('leader_election_master_status', '1 if this instance holds the Lease, otherwise 0.', [
  'name',
]);

/**
 * Starts `work` when the lease is acquired, or immediately without `--leader-elect`. Its signal is aborted
 * when leadership ends.
 */
export function whileLeading(
  { flags, clock, random, log, metrics, signal, onStop, fatal }: ComponentContext<typeof leaderElectionFlags>,
  lease: Pick<LeaderElectionOptions, 'client' | 'name' | 'events' | 'annotations' | 'onStoppedLeading'>,
  work: (signal: AbortSignal) => Promise<unknown>,
): void {
  const isLeader = (metrics ?? new Metrics()).series(IS_LEADER, { name: lease.name });
  const onStartedLeading = (leading: AbortSignal) => {
    isLeader.value = 1;
    work(leading).catch((error: unknown) => {
      if (!leading.aborted) fatal('the leader failed with an error', error);
    });
  };
  const shared = {
    ...lease,
    namespace: flags['leader-elect-resource-namespace'],
    retryPeriodMs: flags['leader-elect-retry-period'],
    clock,
    log,
  };
  if (!flags['leader-elect']) {
    void keepAnnotations(shared, signal);
    return onStartedLeading(signal);
  }

  const election = runLeaderElection(
    {
      ...shared,
      identity: flags['leader-elect-identity'] ?? `${hostname()}_${random.uuid()}`,
      leaseDurationMs: flags['leader-elect-lease-duration'],
      renewDeadlineMs: flags['leader-elect-renew-deadline'],
      random,
      onStartedLeading,
      onStoppedLeading() {
        isLeader.value = 0;
        log.warn('no longer the leader', { reason: LEADERSHIP_LOST });
        lease.onStoppedLeading();
      },
    },
    signal,
  ).catch((error: unknown) => fatal('leader election failed', error));
  // On shutdown, wait for the election to end, so that the lease is released before the client closes.
  onStop(() => election);
}
