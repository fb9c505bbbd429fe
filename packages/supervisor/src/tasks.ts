/**
 * The supervisor's background tasks. Each function starts one task, and resolves with a function that stops
 * it.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { ApiClient, readTlsFiles } from '@kubelab/lab/api';
import { recordedMarks } from '@kubelab/lab/folder';
import { applyLinks, keepForwarding, keepHostRoutes } from '@kubelab/lab/netns';
import {
  describeLab,
  fromHost,
  type LabPlan,
  memberCommand,
  type MemberPlan,
  membersOf,
} from '@kubelab/lab/plan';
import { rotateLogs } from '@kubelab/lab/processes';
import type { StopTask } from './background-task.ts';
import { MemberPods } from './cluster/member-pods.ts';
import { keepLinks, keepMarks } from './cluster/nodes.ts';
import { labControl } from './control/lab-control.ts';
import { listenForControl } from './control/serve.ts';
import { supervisedLab } from './control/supervised-lab.ts';
import { memberPods, type WantedPod } from './core/member-pods.ts';
import type { KeptMembers } from './kept-members.ts';
import { Stopwatches } from './stopwatch/stopwatches.ts';

const ROTATE_MS = 10_000;

/** Serves the control service, if the lab has a dashboard. */
export async function serveDashboard({ folder, clock }: KeptMembers): Promise<StopTask | undefined> {
  const plan = (await folder.read())?.plan;
  const port = plan && membersOf(plan, 'dashboard')[0]?.ports.control;
  if (port === undefined) return undefined;
  const pki = join(folder.path, 'pki');
  const tls = await readTlsFiles(`${pki}/ca.crt`, `${pki}/control.crt`, `${pki}/control.key`);
  const server = await listenForControl(labControl(supervisedLab(folder, clock), clock), tls, port);
  return () => server.close().closeAllConnections();
}

/** Times the lab's faults. */
export async function timeFaults({ folder, clock, log }: KeptMembers): Promise<StopTask | undefined> {
  const server = apiOf((await folder.read())?.plan);
  if (server === undefined) return undefined;
  const api = new ApiClient(join(folder.path, 'pki'), 'members');
  const stopwatches = new Stopwatches(supervisedLab(folder, clock), { api, server, clock, log });
  await stopwatches.start();
  return () => stopwatches.stop();
}

/** Creates pods that represent the members, as soon as the API server responds. */
export async function showMembers({ folder, manager, clock, log }: KeptMembers): Promise<StopTask> {
  let known: { readonly stamp: string; readonly server: string; readonly wanted: WantedPod[] } | undefined;
  const read = async () => {
    const stamp = folder.stamp();
    if (known?.stamp !== stamp) {
      const plan = (await folder.read())?.plan;
      const server = apiOf(plan);
      if (plan === undefined || server === undefined) return undefined;
      known = {
        stamp,
        server,
        wanted: memberPods(plan, (member) =>
          memberCommand(plan, member, { config: folder.config(member.name), data: `data/${member.name}` }),
        ),
      };
    }
    return { server: known.server, wanted: known.wanted, processes: manager.list() };
  };
  const pods = new MemberPods({ clock, log, pki: join(folder.path, 'pki'), read });
  pods.start();
  return () => pods.stop();
}

/** Restores the labels and taints of nodes that register again. */
export async function markNodes({ folder, clock, log }: KeptMembers): Promise<StopTask | undefined> {
  const server = apiOf((await folder.read())?.plan);
  if (server === undefined) return undefined;
  const api = new ApiClient(join(folder.path, 'pki'), 'members');
  return keepMarks({ api, server, clock, log }, () => recordedMarks(folder.images));
}

/** Connects nodes on other machines to the lab's network, if the lab has one. */
export async function connectMachines({ folder, clock, log }: KeptMembers): Promise<StopTask | undefined> {
  const plan = (await folder.read())?.plan;
  const server = apiOf(plan);
  if (plan === undefined || !describeLab(plan).hasBridge || server === undefined) return undefined;
  const api = new ApiClient(join(folder.path, 'pki'), 'members');
  return keepLinks({ api, server, clock, log }, (links) => applyLinks(plan, links));
}

/** Keeps the host's routes to pods and Services pointing at a running node. */
export async function keepRoutes({ folder, manager, clock, log }: KeptMembers): Promise<StopTask> {
  const isUp = ({ name }: MemberPlan) =>
    !existsSync(folder.cutFile(name)) &&
    manager.list().some((process) => process.name === name && process.state === 'running');
  return keepHostRoutes({ clock, log }, async () => (await folder.read())?.plan, isUp);
}

/** Lets the host forward the lab's traffic to other machines. */
export async function forwardTraffic({ folder, clock, log }: KeptMembers): Promise<StopTask | undefined> {
  const plan = (await folder.read())?.plan;
  return plan && keepForwarding({ clock, log }, plan);
}

/** Limits the size of every log in the lab's folder, including the supervisor's own. */
export async function limitLogs({ folder, clock, log }: KeptMembers): Promise<StopTask> {
  const rotate = () => {
    timer = clock.setTimer(ROTATE_MS, rotate);
    try {
      rotateLogs(join(folder.path, 'logs'));
    } catch (err) {
      log.warn('could not rotate the logs', { err });
    }
  };
  let timer = clock.setTimer(0, rotate);
  return () => timer.cancel();
}

/**
 * Returns the URL of the lab's API server, or undefined if the folder only contains a node that joined
 * another lab.
 */
function apiOf(plan: LabPlan | undefined): string | undefined {
  const balancer = plan && membersOf(plan, 'lb')[0];
  return plan && balancer && `https://${fromHost(plan, balancer, 'rest')}`;
}
