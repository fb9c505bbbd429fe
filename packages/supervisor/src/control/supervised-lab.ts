import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type Clock, type Logger, realClock } from '@kubelab/component-base';
import type { NodeLink } from '@kubelab/lab/core/joining';
import { fromHost, membersOf } from '@kubelab/lab/core/plan';
import { requireOwnPart, upstreamProgram } from '@kubelab/lab/core/upstream';
import type { LabFolder } from '@kubelab/lab/folder/folder';
import { lastFault } from '@kubelab/lab/last-fault';
import { openLab, requireMember } from '@kubelab/lab/open';
import { operate } from '@kubelab/lab/operate';
import type { KeptProcess } from '@kubelab/lab/processes/keeper';
import { upstreamLeaders } from '@kubelab/lab/upstream-leaders';
import { memberOfPod, memberPods } from '../core/member-pods.ts';
import { keepMarks, recordedMarks } from './keep-marks.ts';
import { logOfFile } from './log-sources.ts';
import { MemberApi } from './member-api.ts';
import type { ShownLab } from './member-pods.ts';
import { MemberMeter } from './member-usage.ts';
import type { NodeLinks } from './node-links.ts';
import { type LabControl, listenForControl } from './serve.ts';
import { storeOfFolder, StoreReader } from './store-status.ts';

/** The metrics that tell who leads are long, so upstream's programs are asked less often than the page asks. */
const LEADERS_MS = 2000;

/** A lab of this machine's processes, with the same operations as on the command line. */
export function supervisedLab(name: string): LabControl {
  let store: StoreReader | undefined;
  const meter = new MemberMeter(realClock);
  let leaders: readonly string[] = [];
  let askedMs = -Infinity;
  return {
    async read() {
      const lab = await openLab(name);
      if (lab.plan.upstream !== undefined && realClock.monotonic() - askedMs > LEADERS_MS) {
        askedMs = realClock.monotonic();
        // The page does not wait for a member that is paused.
        void upstreamLeaders(lab)
          .catch(() => [])
          .then((names) => (leaders = names));
      }
      store ??= new StoreReader(() => storeOfFolder(lab));
      const [states, stores] = await Promise.all([lab.driver.status(lab), store.read()]);
      return {
        lastFault: await lastFault(lab.folder.images),
        name,
        driver: lab.plan.driver,
        members: lab.plan.members.map((member) => {
          const { state, pid, isCut } = states.get(member.name) ?? { state: 'down' };
          return {
            name: member.name,
            kind: member.kind,
            state,
            pid,
            isCut: isCut === true,
            store: state === 'running' ? stores.get(member.name) : undefined,
            program: upstreamProgram(lab.plan, member.kind),
            ...(leaders.includes(member.name) ? { isLeader: true } : {}),
          };
        }),
      };
    },
    async log(member) {
      requireOwnPart((await openLab(name)).plan, 'etcd', 'store shows its log');
      store ??= new StoreReader(async () => storeOfFolder(await openLab(name)));
      return store.get(member, '/debug/raft');
    },
    async podLog(podName) {
      const { plan, folder } = await openLab(name);
      const found = memberOfPod(plan.members, podName);
      return found && { log: logOfFile(folder.log(found.member.name)), component: found.component };
    },
    async usage() {
      const { plan, driver, folder } = await openLab(name);
      const states = await driver.status({ plan, folder });
      // Members that run as pods are measured by their node.
      const own = plan.members.filter(({ host }) => host === undefined);
      return meter.measure(
        own.flatMap((member) => {
          const pid = states.get(member.name)?.pid;
          return pid === undefined ? [] : [{ ...member, pid }];
        }),
      );
    },
    async operate(member, operation) {
      const lab = await openLab(name);
      await operate(lab, requireMember(lab.plan, member), operation);
    },
  };
}

/** Reads the data from which the members' pods are made. */
export async function shownLab(
  folder: LabFolder,
  processes: readonly KeptProcess[],
): Promise<ShownLab | undefined> {
  const plan = (await folder.read())?.plan;
  const [balancer] = plan === undefined ? [] : membersOf(plan, 'lb');
  if (plan === undefined || balancer === undefined) return undefined;
  const server = `https://${fromHost(plan, balancer, 'rest')}`;
  return { server, wanted: memberPods(plan, (member) => folder.config(member)), processes };
}

/** Returns a function that stops it, or undefined for a lab that only is a node of another one. */
export async function keepNodesMarked(
  folder: LabFolder,
  clock: Clock,
  log: Logger,
): Promise<(() => void) | undefined> {
  const server = (await shownLab(folder, []))?.server;
  if (server === undefined) return undefined;
  const api = new MemberApi(join(folder.path, 'pki'));
  return keepMarks({ api, server, clock, log, marks: () => recordedMarks(folder.images) });
}

/** Follows the nodes on other machines. Returns undefined if the lab's network does not reach them. */
export async function linksOf(folder: LabFolder, clock: Clock, log: Logger): Promise<NodeLinks | undefined> {
  const plan = (await folder.read())?.plan;
  const [balancer] = plan === undefined ? [] : membersOf(plan, 'lb');
  if (plan === undefined || balancer === undefined || plan.driver !== 'netns') return undefined;
  const [{ NodeLinks }, { applyLinks }] = await Promise.all([
    import('./node-links.ts'),
    import('@kubelab/lab/drivers/netns/links'),
  ]);
  const server = `https://${fromHost(plan, balancer, 'rest')}`;
  const apply = (links: readonly NodeLink[]) => applyLinks(plan, links);
  return new NodeLinks({ clock, log, pki: join(folder.path, 'pki'), server, apply });
}

/** Serves the control service for the lab's dashboard and returns a function that ends it, or undefined if the lab has no dashboard. */
export async function controlForDashboard(folder: LabFolder): Promise<(() => void) | undefined> {
  const state = await folder.read();
  const port = state === undefined ? undefined : membersOf(state.plan, 'dashboard')[0]?.ports.control;
  if (port === undefined) return undefined;
  const [ca = '', cert = '', key = ''] = await Promise.all(
    ['pki/ca.crt', 'pki/control.crt', 'pki/control.key'].map((file) =>
      readFile(join(folder.path, file), 'utf8'),
    ),
  );
  const server = await listenForControl(supervisedLab(folder.name), { ca, cert, key }, port);
  return () => {
    server.closeAllConnections();
    server.close();
  };
}
