import type { MetricFamily } from '@kubelab/component-base';

/** @deprecated `whileLeading` publishes this metric itself. */
export function leadership(name: string, isLeader: boolean): MetricFamily {
  return {
    name: 'leader_election_master_status',
    help: 'Gauge of if the reporting system is master of the relevant lease, 0 indicates backup, 1 indicates master.',
    type: 'gauge',
    samples: [{ labels: { name }, value: isLeader ? 1 : 0 }],
  };
}
