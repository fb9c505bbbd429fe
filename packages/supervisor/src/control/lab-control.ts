import { harmless } from '@kubelab/component-base/errors';
import type { Timing } from '@kubelab/inspect/stopwatch';
import type { RunningLab } from '@kubelab/lab';
import { readStopwatches } from '@kubelab/lab/fault-log';
import { isTurnTaken, SaveFolder } from '@kubelab/lab/saves';
import { memberOfPod } from '../core/member-pods.ts';
import { usageOfPods } from './member-usage.ts';
import type { LabControl } from './serve.ts';
import { StoreReader } from './store-status.ts';

/** The operations of the control service, for labs of every driver. */
export function labControl(lab: RunningLab): LabControl {
  const store = new StoreReader(() => lab.etcdAccess());
  return {
    async read() {
      const [{ members, ...names }, stores] = await Promise.all([
        lab.status(),
        store.read().catch(harmless('members are shown without Raft details while etcd is unreachable')),
      ]);
      return {
        ...names,
        members: members.map((each) =>
          each.state === 'running' ? { ...each, store: stores?.get(each.name) } : each,
        ),
        timings: (await readStopwatches<Timing>(lab.images))?.timings ?? [],
        isBusy: await isTurnTaken(new SaveFolder(lab.images).path),
      };
    },
    async log(member, since) {
      await lab.requireRaftLog?.();
      return store.log(member, since);
    },
    async podLog(podName) {
      const found = memberOfPod(await lab.logs(), podName);
      return found && { log: found.member.log, component: found.member.component ?? found.component };
    },
    usage: async () => usageOfPods(await lab.usage()),
    site: () => lab.site(),
    operate: (member, operation) => lab.operate(member, operation),
  };
}
