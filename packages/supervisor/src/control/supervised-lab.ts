import type { Clock } from '@kubelab/component-base';
import { type LabFolder, lastFault, openFolder, operate, requireMember } from '@kubelab/lab';
import { upstreamLeaders } from '@kubelab/lab/api';
import { describeLab, requireCapability } from '@kubelab/lab/plan';
import { isTurnTaken, labSite, SaveFolder } from '@kubelab/lab/saves';
import { memberOfPod } from '../core/member-pods.ts';
import { logOfFile } from './log-sources.ts';
import { MemberMeter } from './member-usage.ts';
import type { LabControl } from './serve.ts';
import { storeOfFolder, StoreReader } from './store-status.ts';

/** The metrics that tell who leads are long, so upstream's programs are asked less often than the page asks. */
const LEADERS_MS = 2000;

/** A lab of this machine's processes, with the same operations as on the command line. */
export function supervisedLab(folder: LabFolder, clock: Clock): LabControl {
  let store: StoreReader | undefined;
  const meter = new MemberMeter(clock);
  let leaders: readonly string[] = [];
  let askedMs = -Infinity;
  return {
    async read() {
      const lab = await openFolder(folder);
      if (clock.monotonic() - askedMs > LEADERS_MS) {
        askedMs = clock.monotonic();
        // The page does not wait for a member that is paused.
        void upstreamLeaders(lab)
          .catch(() => [])
          .then((names) => (leaders = names));
      }
      store ??= new StoreReader(() => storeOfFolder(lab));
      const [states, stores] = await Promise.all([lab.driver.status(lab), store.read()]);
      return {
        lastFault: await lastFault(lab.folder.images),
        isBusy: await isTurnTaken(new SaveFolder(lab.folder.images).path),
        name: folder.name,
        driver: lab.plan.driver,
        members: describeLab(lab.plan).members.map((member) => {
          const { state, pid, isCut } = states.get(member.name) ?? { state: 'down' };
          return {
            name: member.name,
            kind: member.kind,
            state,
            pid,
            isCut: isCut === true,
            store: state === 'running' ? stores.get(member.name) : undefined,
            program: member.program,
            ...(leaders.includes(member.name) || member.leadsUnelected ? { isLeader: true } : {}),
          };
        }),
      };
    },
    async log(member, since) {
      requireCapability((await openFolder(folder)).plan, 'servesRaftLog');
      store ??= new StoreReader(async () => storeOfFolder(await openFolder(folder)));
      return store.log(member, since);
    },
    async podLog(podName) {
      const { plan } = await openFolder(folder);
      const found = memberOfPod(plan.members, podName);
      return found && { log: logOfFile(folder.log(found.member.name)), component: found.component };
    },
    async usage() {
      const { plan, driver } = await openFolder(folder);
      const states = await driver.status({ plan, folder });
      // Members that run as pods are measured by their node, and no pod represents a hollow node.
      const { members, hasPodNetwork } = describeLab(plan);
      const own = members.filter(
        ({ runsAs, kind }) => runsAs === 'process' && (kind !== 'node' || hasPodNetwork),
      );
      return meter.measure(
        own.flatMap((member) => {
          const pid = states.get(member.name)?.pid;
          return pid === undefined ? [] : [{ ...member, pid }];
        }),
      );
    },
    site: async () => labSite(await openFolder(folder)),
    async operate(member, operation) {
      const lab = await openFolder(folder);
      await operate(lab, [requireMember(lab.plan, member)], operation);
    },
  };
}
