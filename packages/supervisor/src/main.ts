import { existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { runComponent } from '@kubelab/component-base';
import { findMember, type MemberPlan } from '@kubelab/lab/core/plan';
import { firstToStart, withoutStandby } from '@kubelab/lab/core/standby';
import type { HostRoutes } from '@kubelab/lab/drivers/netns/host-routes';
import { processSpec } from '@kubelab/lab/drivers/process-spec';
import {
  serveSupervisor,
  type SupervisorReply,
  type SupervisorRequest,
} from '@kubelab/lab/drivers/supervisor-protocol';
import { LabFolder, type LabState } from '@kubelab/lab/folder/folder';
import { Keeper, type Spawn } from '@kubelab/lab/processes/keeper';
import { endLeftovers, recordPids } from '@kubelab/lab/processes/leftovers';
import { spawnProcess } from '@kubelab/lab/processes/spawn';
import type { MemberPods } from './control/member-pods.ts';
import type { NodeLinks } from './control/node-links.ts';

const flags = { name: { type: 'string', required: true, description: 'name of the lab' } } as const;

/**
 * The command that brings a lab up starts the members that only stand by when the lab is ready. After this time they start without it,
 * because it may have been interrupted.
 */
const STANDBY_DELAY_MS = 20_000;
/** The same for members that wait until upstream's API server has the lab's roles. */
const ROLES_DELAY_MS = 60_000;
/** The control service starts later than the lab's members. */
const CONTROL_DELAY_MS = 1000;

/** The supervisor of a lab with the `netns` or `hollow` driver. The lab's members are its children. */
export function main(argv: readonly string[]): Promise<void> {
  return runComponent(
    {
      name: 'supervisor',
      summary:
        "Keeps a lab's members running and answers the kubelab command on a socket in the lab's folder.",
      flags,
      async start({ flags, log, clock, onStop }) {
        const folder = new LabFolder(flags.name);
        // 1. End the members of a supervisor that died, because they hold the ports.
        await endLeftovers(folder.path, log);
        // The list is written at every start of a process, one write after the other.
        let recording = Promise.resolve();
        const record = () =>
          (recording = recording
            .then(() => recordPids(folder.path, keeper.list()))
            // The usual reason is a full disk. Members keep running, and the next start of one writes the list again.
            .catch((err: unknown) => log.warn('the list of processes was not written', { err })));
        const spawn: Spawn = (name, spec) => {
          clock.setTimer(0, () => void record());
          return spawnProcess(name, spec);
        };
        const keeper = new Keeper(spawn, clock, log);
        // 2. Start all members that were not stopped on request, and later those that only stand by.
        const state = await readState(folder);
        const startWanted = ({ plan, down }: LabState, members: readonly MemberPlan[]) => {
          // The plan may have changed since the members were chosen.
          for (const member of members.flatMap(({ name }) => findMember(plan, name) ?? [])) {
            // Members that run as pods are started by their node.
            if (!down.includes(member.name) && member.host === undefined)
              keeper.start(member.name, processSpec({ folder, plan }, member));
          }
        };
        const isWanted = ({ name }: MemberPlan) => !state.down.includes(name);
        const { needed, standby } = withoutStandby(state.plan.members.filter(isWanted));
        const first = firstToStart(state.plan, needed);
        const rest = needed.filter((member) => !first.includes(member));
        startWanted(state, first);
        // The state is read again, because some may have been stopped on request meanwhile.
        const startStandby = async () => startWanted(await readState(folder), [...rest, ...standby]);
        const standbyTimer = clock.setTimer(
          rest.length === 0 ? STANDBY_DELAY_MS : ROLES_DELAY_MS,
          () => void startStandby(),
        );
        const stopAll = () => {
          standbyTimer.cancel();
          return keeper.stopAll((name) => findMember(state.plan, name)?.kind ?? name.replace(/-\d+$/, ''));
        };
        onStop(stopAll);
        let pods: MemberPods | undefined;
        let stopMarking: (() => void) | undefined;
        const showMembers = async () => {
          const { MemberPods } = await import('./control/member-pods.ts');
          const { keepNodesMarked, shownLab } = await import('./control/supervised-lab.ts');
          const read = () => shownLab(folder, keeper.list());
          pods = new MemberPods({ clock, log, pki: join(folder.path, 'pki'), read });
          pods.start();
          stopMarking = await keepNodesMarked(folder, clock, log);
        };
        // 3. Serve requests of the command line on the socket.
        await rm(folder.socket, { force: true });
        const server = await serveSupervisor(folder.socket, handle);
        onStop(() => void server.close());
        // 4. Serve the dashboard's requests on a separate service, which must not keep the lab from starting.
        let control: Promise<(() => void) | undefined> | undefined;
        onStop(async () => (await control)?.());
        const tryControl = async () => {
          const { controlForDashboard } = await import('./control/supervised-lab.ts');
          control ??= controlForDashboard(folder).catch((err: unknown) => {
            log.warn('the dashboard cannot act on members', { err });
            control = undefined;
            return undefined;
          });
          // A lab without a dashboard may get one later.
          if ((await control) === undefined) control = undefined;
        };
        clock.setTimer(CONTROL_DELAY_MS, () => void tryControl());
        // 5. Show the members as pods, and mark nodes that register again, as soon as the API answers.
        onStop(() => pods?.stop());
        onStop(() => stopMarking?.());
        clock.setTimer(CONTROL_DELAY_MS, () => void showMembers());
        // 6. Connect nodes on other machines, once the API can be reached from there.
        let links: NodeLinks | undefined;
        onStop(() => links?.stop());
        const connectMachines = async () => {
          const { linksOf } = await import('./control/supervised-lab.ts');
          links?.stop();
          links = await linksOf(folder, clock, log);
          links?.start();
        };
        if (state.plan.listen !== undefined) clock.setTimer(CONTROL_DELAY_MS, () => void connectMachines());
        // 7. Lead the machine's routes to pods through a node that runs. Labs with nodes in namespaces have such routes.
        let routes: HostRoutes | undefined;
        onStop(() => routes?.stop());
        const keepRoutes = async () => {
          const { HostRoutes } = await import('@kubelab/lab/drivers/netns/host-routes');
          const isUp = ({ name }: MemberPlan) =>
            !existsSync(folder.cutFile(name)) &&
            keeper.list().some((process) => process.name === name && process.state === 'running');
          routes = new HostRoutes({ clock, log, isUp, readPlan: async () => (await folder.read())?.plan });
          routes.start();
        };
        const { driver, joined } = state.plan;
        if (driver === 'netns' && joined === undefined)
          clock.setTimer(CONTROL_DELAY_MS, () => void keepRoutes());
        log.info('supervising', { members: state.plan.members.length });

        async function handle(request: SupervisorRequest): Promise<SupervisorReply> {
          await carryOut(request);
          return { ok: true, pid: process.pid, processes: keeper.list() };
        }

        async function carryOut(request: SupervisorRequest): Promise<void> {
          switch (request.op) {
            case 'status':
              return;
            case 'start': {
              const { plan } = await readState(folder);
              const member = findMember(plan, request.member);
              if (member === undefined) throw new Error(`no member "${request.member}"`);
              keeper.start(member.name, processSpec({ folder, plan }, member));
              // The dashboard was added to a running lab.
              if (member.kind === 'dashboard') clock.setTimer(CONTROL_DELAY_MS, () => void tryControl());
              return;
            }
            case 'stop':
              return keeper.stop(request.member);
            case 'kill':
              return keeper.kill(request.member);
            case 'pause':
              return keeper.pause(request.member);
            case 'resume':
              return keeper.resume(request.member);
            case 'links':
              return connectMachines();
            case 'shutdown':
              pods?.stop();
              links?.stop();
              await stopAll();
              // The delay lets the answer be sent first.
              clock.setTimer(50, () => process.kill(process.pid, 'SIGTERM'));
          }
        }
      },
    },
    argv,
  );
}

async function readState(folder: LabFolder): Promise<LabState> {
  const state = await folder.read();
  if (state === undefined) throw new Error(`no lab "${folder.name}"`);
  return state;
}

if (import.meta.main) await main(process.argv.slice(2));
