/** Explains an etcd that has exceeded its storage quota, and how to make it accept writes again. */
import type { Explanation } from '@kubelab/inspect/why';
import type { OpenLab } from '@kubelab/lab';
import { describeLab } from '@kubelab/lab/plan';
import { nameFlag } from '../core/text.ts';
import type { EtcdStatus } from './etcd-status.ts';

export const NO_SPACE_ALARM = 'alarm:NOSPACE';

/** Returns undefined unless a member reports the alarm. */
export function explainFullEtcd(
  { plan }: Pick<OpenLab, 'plan'>,
  statuses: ReadonlyMap<string, EtcdStatus>,
): Explanation | undefined {
  const alarmed = [...statuses].filter(([, { errors = [] }]) => errors.join().includes(NO_SPACE_ALARM));
  if (alarmed.length === 0) return undefined;

  const megabytes = (bytes = '0') => `${Math.round(Number(bytes) / 1e6)} MB`;
  const evidence = alarmed.map(
    ([name, { dbSize }]) => `${name} reports the NOSPACE alarm, and takes ${megabytes(dbSize)} on disk`,
  );
  const kubelab = (command: string) => `\`kubelab ${command}${nameFlag(plan)}\``;
  const steps = describeLab(plan).canRebuildEtcd
    ? `Then run ${kubelab('save etcd-full')} and ${kubelab('reset etcd-full')}, ` +
      'which rebuilds etcd with the remaining objects.'
    : `Then set etcdctl's variables with ${kubelab('env')}, and run \`etcdctl compact REVISION\` with the ` +
      'revision from `etcdctl endpoint status -w fields`, `etcdctl defrag` and `etcdctl alarm disarm`.';
  return {
    cause: 'etcd-full',
    answer: 'etcd is full: it has exceeded its storage quota, and rejects writes until its alarm is cleared.',
    evidence,
    next: `Delete the large objects that you do not need. ${steps}`,
  };
}
