/** How the supervisor reaches a lab whose members run as local processes. */
import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { PassThrough } from 'node:stream';
import type { Clock } from '@kubelab/component-base';
import { ifMissing } from '@kubelab/component-base/errors';
import { type LabAccess, type LabFolder, type MemberLog, openFolder } from '@kubelab/lab';
import { describeLab } from '@kubelab/lab/plan';
import { outputOf } from '@kubelab/lab/processes';
import { MemberMeter } from './member-usage.ts';
import { storeOfFolder } from './store-status.ts';

export function supervisedLab(folder: LabFolder, clock: Clock): LabAccess {
  const meter = new MemberMeter(clock);
  return {
    images: folder.images,
    open: () => openFolder(folder),
    etcd: storeOfFolder,
    logs: ({ plan }) =>
      plan.members.map((member) => ({ ...member, log: logOfFile(folder.log(member.name)) })),
    async usage(lab) {
      const states = await lab.driver.status(lab);
      const { members, hasPodNetwork } = describeLab(lab.plan);
      return meter.measure(
        members.flatMap((member) => {
          // Static pods are skipped because their kubelet measures them. A node's figures cover only its
          // kube-proxy and DNS server, so a node is measured only if the lab has a pod network.
          const isMeasured = member.runsAs === 'process' && (member.kind !== 'node' || hasPodNetwork);
          const pid = states.get(member.name)?.pid;
          return isMeasured && pid !== undefined ? [{ ...member, pid }] : [];
        }),
      );
    },
  };
}

function logOfFile(path: string): MemberLog {
  let size = 0;
  return {
    async written() {
      size = (await stat(path).catch(ifMissing))?.size ?? 0;
      return size === 0 ? new PassThrough().end() : createReadStream(path, { end: size - 1 });
    },
    // If the log is removed and created again, it is followed from its start.
    coming: () => outputOf(['tail', '-c', `+${size + 1}`, '-F', path]),
  };
}
