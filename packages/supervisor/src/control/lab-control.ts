/** The operations of the control service. They call the same functions as the commands, for every driver. */
import { setTimeout as delay } from 'node:timers/promises';
import type { Clock } from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import type { Timing } from '@kubelab/inspect/stopwatch';
import { type LabAccess, type OpenLab, operate, requireMember, type RunningMember } from '@kubelab/lab';
import { upstreamLeaders } from '@kubelab/lab/api';
import { readStopwatches } from '@kubelab/lab/fault-log';
import { describeLab, requireCapability } from '@kubelab/lab/plan';
import { isTurnTaken, labSite, SaveFolder, type Site } from '@kubelab/lab/saves';
import { memberOfPod } from '../core/member-pods.ts';
import { usageOfPods } from './member-usage.ts';
import type { LabControl } from './serve.ts';
import { StoreReader } from './store-status.ts';

/**
 * How often to check which upstream components are leaders. The check reads a long metrics page, so it runs
 * less often than the dashboard polls.
 */
const LEADERS_MS = 2000;
const LEADERS_WAIT_MS = 700;

export function labControl(access: LabAccess, clock: Clock): LabControl {
  const store = new StoreReader(async () => access.etcd(await access.open()));
  const readMembers = memberReader(clock);
  return {
    async read() {
      const lab = await access.open();
      const [members, stores] = await Promise.all([
        readMembers(lab),
        store.read().catch(harmless('members are shown without Raft details while etcd is unreachable')),
      ]);
      return {
        name: describeLab(lab.plan).composeProject?.project ?? lab.folder.name,
        driver: lab.plan.driver,
        members: members.map((each) =>
          each.state === 'running' ? { ...each, store: stores?.get(each.name) } : each,
        ),
        timings: (await readStopwatches<Timing>(access.images))?.timings ?? [],
        isBusy: await isTurnTaken(new SaveFolder(access.images).path),
      };
    },
    async operate(member, operation) {
      const lab = await access.open();
      await operate(lab, [requireMember(lab.plan, member)], operation);
    },
    async log(member, since) {
      requireCapability((await access.open()).plan, 'servesRaftLog');
      return store.log(member, since);
    },
    async podLog(podName) {
      const found = memberOfPod(access.logs(await access.open()), podName);
      return found && { log: found.member.log, component: found.member.component ?? found.component };
    },
    usage: async () => usageOfPods(await access.usage(await access.open())),
    site: () => siteOf(access),
  };
}

export async function siteOf(access: LabAccess): Promise<Site> {
  const lab = await access.open();
  if (describeLab(lab.plan).hasSupervisor) return labSite(lab);

  // A container has neither the host's ports nor the administrator's certificate.
  const reachEtcd = async () => {
    const { urls, ...identity } = await access.etcd(lab);
    return { urls: [...urls.values()], ...identity };
  };
  return { ...labSite(lab), access: reachEtcd };
}

/** Returns a function that reads the state of each member from the lab's driver. */
export function memberReader(clock: Clock): (lab: OpenLab) => Promise<RunningMember[]> {
  let leaders: readonly string[] = [];
  let askedMs = -Infinity;
  return async (lab) => {
    if (clock.monotonic() - askedMs > LEADERS_MS) {
      askedMs = clock.monotonic();
      const asking = upstreamLeaders(lab)
        .catch(harmless('no leader is shown until the next poll'))
        .then((names) => (leaders = names ?? []));
      // A paused member must not delay the dashboard for long.
      await Promise.race([asking, delay(LEADERS_WAIT_MS, undefined, { ref: false })]);
    }

    const states = await lab.driver.status(lab);
    const { members, hasSupervisor } = describeLab(lab.plan);
    return members.map(({ name, kind, program, leadsUnelected }) => {
      const { state = 'down', pid, isCut = false } = states.get(name) ?? {};
      const isLeader = leadsUnelected || leaders.includes(name) || undefined;
      const runsControl = (kind === 'images' && !hasSupervisor) || undefined;
      return { name, kind, state, pid, isCut, program, isLeader, runsControl };
    });
  };
}
