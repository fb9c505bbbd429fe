import { rm } from 'node:fs/promises';
import type { ComponentOptions } from '@kubelab/component-base';
import { LabFolder, labHome, serveSupervisor, type SupervisorRequest } from '@kubelab/lab';
import { describeLab, publishingOf, SUPERVISOR } from '@kubelab/lab/plan';
import { endLeftovers, watchDeletion } from '@kubelab/lab/processes';
import { KUBELAB_VERSION } from '@kubelab/lab/self';
import { relayDns } from '@kubelab/node/relay-dns';
import { BackgroundTask } from './background-task.ts';
import { removeDeletedLab } from './deleted-lab.ts';
import { KeptMembers } from './kept-members.ts';
import type { Publisher } from './publisher/publisher.ts';
import type * as tasks from './tasks.ts';

const supervisorFlags = {
  name: { type: 'string', required: true, description: 'the name of the lab' },
} as const;

/** The delay that lets the reply to `shutdown` be sent before the supervisor exits. */
const LAST_ANSWER_MS = 50;

/** The supervisor of a lab with the `netns` or `hollow` driver. The lab's members are its children. */
export const supervisor: ComponentOptions<typeof supervisorFlags> = {
  name: 'supervisor',
  summary: "Keeps a lab's members running and serves the kubelab command on a socket in the lab's folder.",
  flags: supervisorFlags,
  async start({ flags, env, log, clock, random, onStop, stop, fatal }) {
    const folder = new LabFolder(flags.name, labHome(env));
    // 1. Kill the processes left behind by a supervisor that has died, because they still hold their ports.
    await endLeftovers(folder.path, log);

    // 2. Start the nodes' name server, and then the members.
    const relay = await relayDns(folder, { clock, random, log });
    const members = new KeptMembers(folder, clock, log, relay?.address);
    onStop(() => members.stopAll());
    const plan = await members.startAll();
    if (plan.members.some(({ process }) => process === SUPERVISOR)) members.host.takeOverProcess(fatal);

    // 3. Start the other tasks after a short delay. Their code is only loaded then.
    const task = (name: keyof typeof tasks, failure: string) =>
      new BackgroundTask({ clock, log }, failure, async () => (await import('./tasks.ts'))[name](members));
    const control = task('serveDashboard', 'could not start the control service');
    const stopwatch = task('timeFaults', 'could not start the stopwatch');
    const pods = task('showMembers', 'could not show the members as pods');
    const marks = task('markNodes', 'could not start syncing node labels and taints');
    const links = task('connectMachines', 'could not connect nodes on other machines');
    const routes = task('keepRoutes', 'could not add host routes to pods and Services');
    const forwarding = task('forwardTraffic', "could not let the host forward the lab's traffic");
    const logs = task('limitLogs', 'could not start rotating the logs');
    let publisher: Publisher | undefined;
    const services = new BackgroundTask({ clock, log }, 'could not publish Services', async () => {
      publisher = await (await import('./publisher/for-lab.ts')).publishLab(folder, { clock, log });
      return publisher && (() => publisher?.stop());
    });
    const background = [control, stopwatch, pods, marks, links, routes, forwarding, logs, services];
    for (const each of background) onStop(() => each.stop());
    for (const each of [control, stopwatch, pods, marks, logs]) each.startLater();
    if (plan.listen !== undefined) links.startLater();
    const { hasBridge, hasControlPlane } = describeLab(plan);
    if (hasBridge && hasControlPlane) for (const each of [routes, forwarding]) each.startLater();
    if (publishingOf(plan) !== 'none') services.startLater();

    // 4. Serve requests from the command line.
    await rm(folder.socket, { force: true });
    const server = await serveSupervisor(folder.socket, async (request) => {
      await carryOut(request);
      if ('withPorts' in request) await services.start();
      const all = members.manager.list();
      // A lab may have a thousand members, so a reply about one member leaves out the others.
      const processes = 'member' in request ? all.filter(({ name }) => name === request.member) : all;
      const ports = 'withPorts' in request ? await publisher?.sync() : undefined;
      return { ok: true, pid: process.pid, version: KUBELAB_VERSION, processes, ports };
    });
    onStop(() => void server.close());
    // This runs before the socket closes, so port 53 is free by the time the next supervisor starts.
    onStop(() => relay?.stop());

    // 5. End the lab if its folder is deleted. A graceful exit could unlink the socket of a new supervisor.
    const end = (error?: unknown) => fatal("the lab's folder was deleted", error);
    const remove = async () => {
      await Promise.all(background.map((each) => each.stop()));
      await removeDeletedLab(members, server);
    };
    onStop(watchDeletion(folder.path, { clock, log }, () => void remove().then(end, end)));
    log.info('supervising', { members: plan.members.length });

    async function carryOut(request: SupervisorRequest): Promise<void> {
      switch (request.op) {
        case 'status':
          return;
        case 'start': {
          const started = await members.start([request.member, ...(request.others ?? [])]);
          // Start the control service if needed, because a dashboard can be added to a running lab.
          if (started.some(({ kind }) => kind === 'dashboard')) control.startLater();
          return;
        }
        case 'stop':
        case 'kill':
        case 'pause':
        case 'resume':
          return members.manager[request.op](request.member);
        case 'power-off':
          return members.manager.stop(request.member, 'SIGPWR');
        case 'links':
          await links.stop();
          return links.start();
        case 'shutdown':
          await Promise.all([pods.stop(), links.stop(), services.stop()]);
          await members.stopAll();
          clock.setTimer(LAST_ANSWER_MS, stop);
      }
    }
  },
};
