import { setTimeout as delay } from 'node:timers/promises';
import { errorMessage } from '@kubelab/component-base';
import {
  inTurns,
  logFault,
  type MemberStatus,
  migrateFiles,
  type OpenLab,
  operate,
  readMigrated,
  requireMember,
  setDown,
} from '@kubelab/lab';
import {
  canListen,
  claimOf,
  completePki,
  ensurePki,
  flushLab,
  withoutManifests,
  writeClaim,
} from '@kubelab/lab/folder';
import { describeLab, listNames, type MemberPlan, membersOf } from '@kubelab/lab/plan';
import { applyPublishing, standardUmask, startPublisher } from '@kubelab/lab/processes';
import { KUBELAB_VERSION } from '@kubelab/lab/self';
import { restartFrozenKubelets, setStopping } from '../cluster/end-pods.ts';
import { FailingMembers } from '../cluster/failing.ts';
import { awaitFinisher } from '../cluster/finisher.ts';
import { Restart } from '../cluster/restart.ts';
import { otherVersion, requireThisVersion } from '../cluster/running-version.ts';
import { READY_MS } from '../cluster/wait-ready.ts';
import { nameFlag } from '../core/text.ts';
import { refreshKubeconfig } from '../kubeconfig/merge-kubeconfig.ts';
import { type Reporter, SILENT } from '../reporter.ts';
import { startSteps, writeMemberFiles } from './start-steps.ts';
import { stopProcesses } from './stop.ts';

/** Thousands of nodes need longer than the usual timeout. */
const NODE_START_MS = 180;

export interface StartedLab {
  readonly lab: OpenLab;
  readonly tookMs: number;
  /** The nodes that are NotReady only because the user has not installed a CNI plugin yet. */
  readonly withoutPlugin: readonly string[];
}

type Undo = (nodes: string) => Promise<void>;

/** Starts the whole lab, including the members that the user has stopped. */
export async function startLab(lab: OpenLab, report: Reporter): Promise<StartedLab> {
  await awaitFinisher(lab.folder, report.info);
  const down = lab.plan.members.filter(({ name }) => lab.state.down.includes(name));
  await logFault(lab.folder.images, 'start', down, () => setDown(lab, () => []));
  return bringUp(lab, report);
}

/**
 * Starts these members, or restarts them if their settings are outdated. Does not wait until they are ready.
 */
export async function startMembers(
  opened: OpenLab,
  chosen: readonly MemberPlan[],
  report = SILENT,
): Promise<void> {
  await awaitFinisher(opened.folder, report.info);
  const lab = await withLatestState(opened);
  const members = chosen.map(({ name }) => requireMember(lab.plan, name));
  const states = await lab.driver.status(lab);
  await requireThisVersion(lab, states);
  await migrateFiles(lab);
  // A lab that an earlier version created may lack certificates that this version needs.
  await completePki(lab);
  await using restart = new Restart(lab, states, members, report);
  // An interrupted `up` may have stored the plan, but not the files that follow from it.
  const { managesMembers, hasControlPlane } = describeLab(lab.plan);
  if (managesMembers && hasControlPlane) await writeMemberFiles(lab);
  await restart.stop();

  await restartFrozenKubelets(lab, members);
  await operate(lab, members, 'start');
  await startPublisher(lab);
  const nodes = members.filter(({ kind }) => kind === 'node');
  await inTurns(nodes, (node) => setStopping(lab, node, false));
}

/**
 * Starts every member that the user has not stopped, and waits until the nodes are Ready and DNS responds.
 * Standby replicas start last. A member that is already running is left alone, unless its settings are
 * outdated, this call renews its certificates, or its kubelet is frozen. `waitMs` is how long to wait for
 * each part of the lab to become ready. `undo` is called if nodes do not come back from a restart.
 */
export async function bringUp(
  lab: OpenLab,
  report: Reporter,
  waitMs = Math.max(READY_MS, NODE_START_MS * membersOf(lab.plan, 'node').length),
  undo?: Undo,
): Promise<StartedLab> {
  using _umask = standardUmask();
  const open = await withLatestState(lab);
  // Rewrite the record that reserves the lab's ports and subnet. The record is stored in /tmp, so a reboot
  // may have deleted it.
  if (describeLab(open.plan).managesMembers) await writeClaim(claimOf(lab.folder.path, open.plan));
  const startMs = performance.now();
  const withoutPlugin = await (describeLab(open.plan).hasControlPlane
    ? startCluster(open, report, waitMs, undo)
    : startJoined(open, report));
  return { lab: open, tookMs: performance.now() - startMs, withoutPlugin };
}

/** Reads the lab again, and migrates it if an earlier version stored it. */
async function withLatestState(lab: OpenLab): Promise<OpenLab> {
  const state = await readMigrated(lab.folder);
  return state === undefined ? lab : { ...lab, state, plan: state.plan };
}

/** Starts the cluster, and returns the nodes that lack a CNI plugin. */
async function startCluster(
  lab: OpenLab,
  report: Reporter,
  waitMs: number,
  undo?: Undo,
): Promise<readonly string[]> {
  const { plan, driver } = lab;
  const sinceMs = (await driver.wake?.(report.warn)) ?? Date.now();
  await driver.clearLeftovers(lab);
  await renewCertificates(lab, report, sinceMs);
  const before = await stopOtherVersion(lab, report);
  await migrateFiles(lab);
  await requireFreePort(lab, before);
  const failing = new FailingMembers(lab, before);
  const thawed = await restartFrozenKubelets(lab, plan.members);
  // Find the static pod manifests that the user has removed, to warn about them. They are not restored,
  // because starting a systemd node should behave like rebooting a real machine.
  const removed = describeLab(plan).hasSystemd ? await withoutManifests(lab) : [];
  for (const { name, host } of removed)
    report.warn(
      `warning: the manifest of ${name} is missing on ${host}: run "kubelab start ${name}${nameFlag(plan)}" to put it back`,
    );

  await using restart = new Restart(lab, before, plan.members, report);
  const found = { before, removed, thawed, restart };
  const { steps, progress } = startSteps({ lab, failing, waitMs }, found, sinceMs);
  await report.runSteps(steps, plan).catch(async (error: unknown) => {
    const { explainFailure } = await import('../up/explain-failure.ts');
    const explanation = await explainFailure(lab, failing);
    if (explanation !== '') report.warn(explanation.replace(/\n$/, ''));
    if (progress.areNodesMissing) await undo?.(listNames(restart.nodes.map(({ name }) => name)));
    throw error;
  });
  for (const line of progress.changes) report.info(line);

  await flushLab(lab);
  if (plan.publishServices !== undefined)
    await applyPublishing(lab).catch((error: unknown) => {
      throw new Error(
        `the lab is running, but its Services are not published on localhost: ${errorMessage(error)}`,
        { cause: error },
      );
    });
  return progress.withoutPlugin;
}

/** Starts a joined lab, whose only member is a node that belongs to another lab's cluster. */
async function startJoined(lab: OpenLab, report: Reporter): Promise<readonly string[]> {
  await lab.driver.clearLeftovers(lab);
  await stopOtherVersion(lab, report);
  await migrateFiles(lab);
  await lab.driver.prepare(lab, () => undefined);
  await restartFrozenKubelets(lab, lab.plan.members);
  await lab.driver.start(lab, lab.plan.members);
  return [];
}

/** Stops the lab if it runs another version of kubelab. Returns the states of its members afterwards. */
async function stopOtherVersion(
  lab: OpenLab,
  { info }: Reporter,
): Promise<ReadonlyMap<string, MemberStatus>> {
  const states = await lab.driver.status(lab);
  const problem = otherVersion(lab.plan, states);
  if (problem === undefined) return states;

  info(`Restarting with kubelab ${KUBELAB_VERSION}, because ${problem}. Pods and files are kept.`);
  // Building the image takes minutes and may fail, so the lab keeps running until then.
  await lab.driver.prepare(lab, info);
  await stopProcesses(lab);
  return lab.driver.status(lab);
}

/**
 * Renews the lab's certificates if necessary, and updates their copy in the user's kubeconfig. Members read
 * their certificates when they start, so the lab is stopped first. If this command is killed, none keeps an
 * old one.
 */
async function renewCertificates(lab: OpenLab, { warn }: Reporter, membersNowMs: number): Promise<void> {
  if (await completePki(lab, membersNowMs)) {
    await stopProcesses(lab);
    await ensurePki(lab, membersNowMs);
    warn("Renewed the lab's certificates, which had expired, had less than 90 days left or were damaged.");
  }

  await refreshKubeconfig(lab, warn).catch((error: unknown) =>
    warn(`Could not update the lab's credentials in your kubeconfig: ${errorMessage(error)}`),
  );
}

/**
 * Reports whether the port becomes free after a short wait. A killed process holds its port until its last
 * thread has exited.
 */
async function becomesFree(port: number): Promise<boolean> {
  for (let tries = 0; tries < 10; tries++) {
    if (await canListen(port)) return true;
    await delay(200);
  }
  return false;
}

/**
 * Fails if another program uses one of the lab's ports, because that program would receive the lab's
 * requests.
 */
async function requireFreePort(lab: OpenLab, states: ReadonlyMap<string, MemberStatus>): Promise<void> {
  for (const member of lab.plan.members) {
    // Skip the dashboard's port: the lab works without the dashboard, which retries until its port is free.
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

/**
 * Returns the ports that must be free for a member to start. The load balancer only needs its API port, and
 * still works if its Ingress ports are in use.
 */
function neededPorts({ kind, published }: MemberPlan): number[] {
  return kind === 'lb' && published.rest !== undefined ? [published.rest] : Object.values(published);
}
