import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { PassThrough } from 'node:stream';
import { setTimeout as delay } from 'node:timers/promises';
import type { Clock } from '@kubelab/component-base';
import { harmless, ifMissing } from '@kubelab/component-base/errors';
import {
  type LabFolder,
  type MemberLog,
  openFolder,
  operate,
  requireMember,
  type RunningLab,
} from '@kubelab/lab';
import { upstreamLeaders } from '@kubelab/lab/api';
import { describeLab, requireCapability } from '@kubelab/lab/plan';
import { outputOf } from '@kubelab/lab/processes';
import { labSite } from '@kubelab/lab/saves';
import { MemberMeter } from './member-usage.ts';
import { storeOfFolder } from './store-status.ts';

/**
 * How often to check which upstream components are leaders. The check reads a long metrics page, so it runs
 * less often than the dashboard polls.
 */
const LEADERS_MS = 2000;
const LEADERS_WAIT_MS = 700;

/**
 * Returns a `RunningLab` for a lab whose members run as local processes. The plan is reread on each call,
 * because commands can change it.
 */
export function supervisedLab(folder: LabFolder, clock: Clock): RunningLab {
  const meter = new MemberMeter(clock);
  let leaders: readonly string[] = [];
  let askedMs = -Infinity;
  return {
    images: folder.images,
    async status() {
      const lab = await openFolder(folder);
      if (clock.monotonic() - askedMs > LEADERS_MS) {
        askedMs = clock.monotonic();
        const asking = upstreamLeaders(lab)
          .catch(harmless('no leader is shown until the next poll'))
          .then((names) => (leaders = names ?? []));
        // A paused member must not delay the dashboard for long.
        await Promise.race([asking, delay(LEADERS_WAIT_MS, undefined, { ref: false })]);
      }
      const states = await lab.driver.status(lab);
      const members = describeLab(lab.plan).members.map(({ name, kind, program, leadsUnelected }) => {
        const { state = 'down', pid, isCut = false } = states.get(name) ?? {};
        return {
          name,
          kind,
          state,
          pid,
          isCut,
          program,
          isLeader: leadsUnelected || leaders.includes(name) || undefined,
        };
      });
      return { name: folder.name, driver: lab.plan.driver, members };
    },
    async operate(member, operation) {
      const lab = await openFolder(folder);
      await operate(lab, [requireMember(lab.plan, member)], operation);
    },
    etcdAccess: async () => storeOfFolder(await openFolder(folder)),
    requireRaftLog: async () => requireCapability((await openFolder(folder)).plan, 'servesRaftLog'),
    async logs() {
      const { plan } = await openFolder(folder);
      return plan.members.map((member) => ({ ...member, log: logOfFile(folder.log(member.name)) }));
    },
    async usage() {
      const lab = await openFolder(folder);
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
    site: async () => labSite(await openFolder(folder)),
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
