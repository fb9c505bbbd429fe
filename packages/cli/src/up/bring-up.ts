import { setTimeout as delay } from 'node:timers/promises';
import { errorMessage } from '@kubelab/component-base';
import type { MemberStatus, OpenLab } from '@kubelab/lab';
import { canListen, claimOf, flushLab, writeClaim, writeNodeFiles } from '@kubelab/lab/folder';
import {
  firstToStart,
  isUpstream,
  type LabPlan,
  MEMBER_KINDS,
  type MemberPlan,
  membersOf,
  withoutStandby,
} from '@kubelab/lab/plan';
import { startProxy } from '@kubelab/lab/processes';
import { labSite, saveFirstReady, SaveFolder } from '@kubelab/lab/saves';
import { KUBELAB } from '@kubelab/lab/self';
import { Listr } from 'listr2';
import { pageAddress } from '../cluster/page-address.ts';
import { commandLines } from '../core/command-lines.ts';
import { nameFlag } from '../core/name-flag.ts';
import { shellQuote } from '../core/shell-quote.ts';
import { cniNextSteps } from './cni.ts';
import { explainFailure } from './explain-failure.ts';
import { FailingMembers } from './failing.ts';
import { hollowNotice } from './hollow-notice.ts';
import { tellIfInterrupted } from './interrupt.ts';
import { renewCertificates } from './renew-certificates.ts';
import {
  controllersReady,
  dnsReady,
  nodesLabelled,
  nodesReady,
  READY_MS,
  rolesReady,
  storeReady,
  type Waiter,
} from './wait-ready.ts';

export interface BringUpOptions {
  /** True if the start is part of another command, which says itself what comes next. */
  readonly isPart?: boolean;
  /** How long each part of the lab may take to be ready. */
  readonly waitMs?: number | undefined;
}

/**
 * Starts every member of the lab that was not stopped on request, and waits until the lab can be used: nodes are Ready and DNS answers.
 * Members that only stand by start last. Running members are left alone, unless their certificates are renewed. Returns the exit code.
 */
export async function bringUp(lab: OpenLab, options: BringUpOptions = {}): Promise<number> {
  const state = (await lab.folder.read()) ?? lab.state;
  const open: OpenLab = { ...lab, state };
  // The claims of a machine are lost when it restarts.
  if (state.plan.compose === undefined) await writeClaim(claimOf(lab.folder.path, state.plan));
  if (open.plan.joined !== undefined) return startJoined(open);
  const startMs = performance.now();
  const sinceMs = (await open.driver.wake?.((line) => process.stderr.write(`${line}\n`))) ?? Date.now();
  await open.driver.clearLeftovers(open);
  // Running members would keep their old certificates until these expire.
  if (await renewCertificates(open, sinceMs)) await open.driver.stopAll(open);
  const before = await open.driver.status(open);
  await requireFreePort(open, before);
  const wanted = MEMBER_KINDS.flatMap((kind) => membersOf(open.plan, kind)).filter(
    ({ name }) => !state.down.includes(name),
  );
  const { needed, standby } = withoutStandby(wanted);
  const first = firstToStart(open.plan, needed);
  const stateOf = (name: string) => before.get(name)?.state ?? 'down';
  const started = new Set(
    wanted.map(({ name }) => name).filter((name) => ['down', 'restarting'].includes(stateOf(name))),
  );
  const failing = new FailingMembers(open, before);
  const waiter = (step: { output: string }): Waiter => ({
    lab: open,
    failing,
    waitMs: options.waitMs ?? READY_MS,
    tell: (line) => (step.output = line),
  });
  const hasOwnCni = open.plan.cni === 'none';
  // The nodes' DNS and ingress controllers serve once a node has containers and is Ready.
  const hasNodeServices = open.plan.driver !== 'hollow' && !hasOwnCni;
  let withoutPlugin: readonly string[] = [];
  const readyNodes = async (step: Waiter) => {
    withoutPlugin = await nodesReady(step, started, sinceMs);
    await nodesLabelled(step);
  };
  const steps = new Listr(
    [
      {
        title: 'Creating certificates',
        enabled: () => open.plan.compose === undefined,
        task: () => writeNodeFiles(open),
      },
      {
        title: `Preparing the network (${open.plan.driver})`,
        task: (_, step) => open.driver.prepare(open, (line) => (step.output = line)),
      },
      { title: `Starting ${first.length} members`, task: () => open.driver.start(open, first) },
      {
        title: 'Waiting for etcd to elect a leader',
        // A light lab is ready in about the time that the store's client takes to load.
        enabled: () => open.plan.light !== true,
        task: (_, step) => storeReady(waiter(step)),
      },
      {
        title: `Creating RBAC roles and starting ${needed.length - first.length} more members`,
        enabled: () => isUpstream(open.plan, 'apiserver'),
        task: async (_, step) => {
          await rolesReady(waiter(step));
          await open.driver.start(open, needed);
        },
      },
      {
        title: `Waiting for nodes to ${hasOwnCni ? 'register' : 'be Ready'}`,
        task: (_, step) => readyNodes(waiter(step)),
      },
      {
        title: 'Waiting for the scheduler and controllers',
        task: (_, step) => controllersReady(waiter(step), needed, started, sinceMs),
      },
      {
        title: 'Waiting for DNS',
        enabled: () => !hasOwnCni,
        skip: () => !hasNodeServices,
        task: (_, step) => dnsReady(waiter(step)),
      },
      {
        title: 'Saving the initial state for "kubelab reset"',
        enabled: () => new SaveFolder(open.folder.images).isFirstDue && !isUpstream(open.plan, 'apiserver'),
        task: (_, step) =>
          saveFirstReady(labSite(open), hasNodeServices).catch((error: unknown) =>
            step.skip(`Could not save the initial state for "kubelab reset": ${errorMessage(error)}`),
          ),
      },
      {
        title: `Starting ${standby.length} standby members`,
        enabled: () => standby.length > 0,
        task: () => open.driver.start(open, standby),
      },
      {
        title: `Starting the unauthenticated proxy on 127.0.0.1:${open.plan.insecurePort}`,
        enabled: () => open.plan.insecurePort !== undefined,
        task: () => startProxy(open),
      },
    ],
    { renderer: process.stdout.isTTY ? 'default' : 'simple' },
  );
  const flag = nameFlag(open.plan);
  const left = `the lab is partly started; run "kubelab up${flag}" to finish, or "kubelab down${flag}" to delete it`;
  await tellIfInterrupted(left, () => steps.run()).catch(async (error: unknown) => {
    process.stderr.write(await explainFailure(open, failing));
    throw error;
  });
  await flushLab(open);
  if (options.isPart === true) return 0;
  process.stdout.write(nextSteps(open, performance.now() - startMs, await pageAddress(open), withoutPlugin));
  process.stdout.write(await hollowNotice(open.plan));
  return 0;
}

/** Starts a folder's only node, which has joined another lab. */
async function startJoined(lab: OpenLab): Promise<number> {
  await lab.driver.clearLeftovers(lab);
  await lab.driver.prepare(lab, () => undefined);
  await lab.driver.start(lab, lab.plan.members);
  const names = lab.plan.members.map(({ name }) => name).join(', ');
  process.stdout.write(`${names} of lab "${lab.plan.joined?.lab}" started\n`);
  return 0;
}

/** A killed process holds its ports until its last thread has ended. */
async function becomesFree(port: number): Promise<boolean> {
  for (let tries = 0; tries < 10; tries++) {
    if (await canListen(port)) return true;
    await delay(200);
  }
  return false;
}

/** The kubeconfig names a port, and another program on it would receive the lab's requests. */
async function requireFreePort(lab: OpenLab, states: ReadonlyMap<string, MemberStatus>): Promise<void> {
  for (const member of lab.plan.members) {
    // A lab works without its page, and the dashboard keeps trying by itself.
    if (member.kind === 'dashboard') continue;
    const state = states.get(member.name)?.state ?? 'down';
    for (const port of state === 'down' ? neededPorts(member) : []) {
      if (await becomesFree(port)) continue;
      const again = `or run "kubelab down --name ${lab.plan.name}" to delete this lab and all its data`;
      throw new Error(
        `port ${port} on 127.0.0.1, which ${member.name} of this lab needs, is in use: free the port and try again (${again})`,
      );
    }
  }
}

/** The API is served even if another program uses the ports for Ingresses. */
function neededPorts({ kind, published }: MemberPlan): number[] {
  return kind === 'lb' && published.rest !== undefined ? [published.rest] : Object.values(published);
}

function nextSteps(
  { plan, folder }: OpenLab,
  tookMs: number,
  page: string | undefined,
  withoutPlugin: readonly string[],
): string {
  const name = nameFlag(plan);
  const nodes = membersOf(plan, 'node');
  const size = nodes.length === 1 ? '1 node' : `${nodes.length} nodes`;
  return [
    '',
    `Lab "${plan.name}" is ready (${(tookMs / 1000).toFixed(1)} s): ${plan.driver} driver, ${size}.`,
    ...Object.entries(plan.upstream ?? {}).map(([part, program]) => `It uses ${program} as its ${part}.`),
    '',
    ...(page === undefined
      ? []
      : [`  ${page}`, '  is the dashboard. Open it, kill a node, and watch its pods being recreated.', '']),
    ...commandLines([
      [`${KUBELAB} demo${name}`, 'deploy a small application to experiment with'],
      [`${KUBELAB} kubectl${name} get pods -A`, 'works even if kubectl is not installed'],
      ...(nodes.length > 1
        ? [
            [
              `${KUBELAB} kill ${nodes.at(-1)?.name}${name} --watch`,
              'watch its pods being recreated on other nodes',
            ] as const,
          ]
        : []),
      [`${KUBELAB} status${name}`, 'show the leaders, nodes and pods'],
      ...ownApplicationRows(plan),
    ]),
    '',
    `  export KUBECONFIG=${shellQuote(folder.kubeconfig)}      # or: eval "$(${KUBELAB} env${name})"`,
    `  ${KUBELAB} stop${name} | start${name} | down${name}`,
    '',
    ...(withoutPlugin.length === 0
      ? []
      : [...cniNextSteps(plan, withoutPlugin, `${KUBELAB} kubectl${name}`), '']),
  ].join('\n');
}

/** How a user's own images get into the lab, and how what they serve is reached. */
function ownApplicationRows(plan: LabPlan): [string, string][] {
  if (plan.driver === 'hollow') return [];
  const registry = membersOf(plan, 'images')[0]?.published.registry;
  const web = membersOf(plan, 'lb')[0]?.published.web;
  const rows: [string, string][] = [
    [`${KUBELAB} load <image>${nameFlag(plan)}`, 'load an image from Docker or an archive'],
  ];
  if (registry !== undefined)
    rows.push([`docker push localhost:${registry}/web:1`, "push to the lab's registry"]);
  if (web !== undefined)
    rows.push([`http://<name>.kubelab.localhost:${web}/`, 'reach an Ingress with that host name']);
  return rows;
}
