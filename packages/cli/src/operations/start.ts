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
  certifyAddresses,
  claimOf,
  completePki,
  ensurePki,
  flushLab,
  withoutManifests,
  writeClaim,
  writeComponentFiles,
  writeNodeFiles,
} from '@kubelab/lab/folder';
import {
  describeLab,
  firstToStart,
  hasAddon,
  hasIngressOff,
  hasKubeadmObjects,
  listNames,
  MEMBER_KINDS,
  type MemberPlan,
  membersOf,
  withoutStandby,
} from '@kubelab/lab/plan';
import { applyPublishing, standardUmask, startProxy, startPublisher } from '@kubelab/lab/processes';
import { labSite, SaveFolder, saveFirstReady } from '@kubelab/lab/saves';
import { KUBELAB_VERSION } from '@kubelab/lab/self';
import { adminClient } from '../cluster/clients.ts';
import { restartFrozenKubelets, setStopping } from '../cluster/end-pods.ts';
import { FailingMembers } from '../cluster/failing.ts';
import { awaitFinisher } from '../cluster/finisher.ts';
import { Restart } from '../cluster/restart.ts';
import { otherVersion, requireThisVersion } from '../cluster/running-version.ts';
import {
  controllersReady,
  dnsReady,
  nodesLabelled,
  nodesReady,
  READY_MS,
  rolesReady,
  storeReady,
  until,
  type Waiter,
} from '../cluster/wait-ready.ts';
import { nameFlag } from '../core/text.ts';
import { ensureClusterInfo } from '../join/cluster-info.ts';
import { refreshKubeconfig } from '../kubeconfig/merge-kubeconfig.ts';
import { type Reporter, SILENT, type Step } from '../reporter.ts';
import { advertiseRegistry } from '../up/registry-hosting.ts';
import { stopProcesses } from './stop.ts';

/** An add-on's pod may be unable to start, for example because its node is stopped. */
const ADDONS_MS = 30_000;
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

/** Starts these members, or restarts them if their settings are outdated. Does not wait until they are ready. */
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
 * Starts every member that the user has not stopped, and waits until the nodes are Ready and DNS responds. Standby replicas start last. A
 * member that is already running is left alone, unless its settings are outdated, this call renews its certificates, or its kubelet is
 * frozen. `waitMs` is how long to wait for each part of the lab to become ready. `undo` is called if nodes do not come back from a restart.
 */
export async function bringUp(
  lab: OpenLab,
  report: Reporter,
  waitMs = Math.max(READY_MS, NODE_START_MS * membersOf(lab.plan, 'node').length),
  undo?: Undo,
): Promise<StartedLab> {
  using _umask = standardUmask();
  const open = await withLatestState(lab);
  // Rewrite the record that reserves the lab's ports and subnet. The record is stored in /tmp, so a reboot may have deleted it.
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
  // Find the static pod manifests that the user has removed, to warn about them. They are not restored, because starting a systemd node
  // should behave like rebooting a real machine.
  const removed = describeLab(plan).hasSystemd ? await withoutManifests(lab) : [];
  for (const { name, host } of removed)
    report.warn(
      `warning: the manifest of ${name} is missing on ${host}: run "kubelab start ${name}${nameFlag(plan)}" to put it back`,
    );

  await using restart = new Restart(lab, before, plan.members, report);
  const found = { before, removed, thawed, restart };
  const { steps, outcome } = startSteps({ lab, failing, waitMs }, found, sinceMs);
  await report.runSteps(steps, plan).catch(async (error: unknown) => {
    const { explainFailure } = await import('../up/explain-failure.ts');
    const explanation = await explainFailure(lab, failing);
    if (explanation !== '') report.warn(explanation.replace(/\n$/, ''));
    if (outcome.areNodesMissing) await undo?.(listNames(restart.nodes.map(({ name }) => name)));
    throw error;
  });
  for (const line of outcome.changes) report.info(line);

  await flushLab(lab);
  if (plan.publishServices !== undefined)
    await applyPublishing(lab).catch((error: unknown) => {
      throw new Error(
        `the lab is running, but its Services are not published on localhost: ${errorMessage(error)}`,
        { cause: error },
      );
    });
  return outcome.withoutPlugin;
}

/** Writes the files that members read when they start. */
async function writeMemberFiles(lab: OpenLab): Promise<void> {
  const { listen, certSans } = lab.plan;
  await Promise.all([writeNodeFiles(lab), writeComponentFiles(lab)]);
  for (const { name } of (listen ?? certSans) ? membersOf(lab.plan, 'apiserver') : [])
    await certifyAddresses(lab, name, []);
}

/** The state of a lab before it is started. */
interface Found {
  readonly before: ReadonlyMap<string, MemberStatus>;
  /** The members whose static pod manifests the user has removed. */
  readonly removed: readonly MemberPlan[];
  /** The nodes whose frozen kubelets have been restarted. */
  readonly thawed: readonly string[];
  readonly restart: Restart;
}

/** Returns the steps that start the lab. Also returns their `outcome`, which the steps fill in as they run. */
function startSteps(
  waiter: Omit<Waiter, 'tell'>,
  { before, removed, thawed, restart }: Found,
  startMs: number,
) {
  let sinceMs = startMs;
  const { lab } = waiter;
  const { plan, driver } = lab;
  const wanted = MEMBER_KINDS.flatMap((kind) => membersOf(plan, kind)).filter(
    (member) => !lab.state.down.includes(member.name) && !removed.includes(member),
  );
  const { needed, standby } = withoutStandby(wanted);
  const first = firstToStart(plan, needed);
  const stateOf = (name: string) => before.get(name)?.state ?? 'down';
  const started = new Set(
    wanted
      .map(({ name }) => name)
      .filter((name) => ['down', 'restarting'].includes(stateOf(name)) || thawed.includes(name))
      .concat(restart.members.map(({ name }) => name)),
  );
  const { addons = {} } = plan;
  const hasOwnCni = plan.cni === 'none';
  const { managesMembers, hasEmbeddedEtcd, hasBuiltInRoles, hasBuiltInCni, canBeSaved, isMinikubeProfile } =
    describeLab(plan);
  const start = (members: readonly MemberPlan[], tell?: (line: string) => void) =>
    driver.start(lab, members, { tell, keepsFilesMissing: describeLab(plan).hasSystemd });
  const lost = removed.find(
    ({ kind }) => (kind === 'etcd' || kind === 'apiserver') && !wanted.some((each) => each.kind === kind),
  );
  // The controllers wait for the restarted nodes. So do new nodes, which would be left over if the change is undone.
  const isHeld = ({ kind, name }: MemberPlan) =>
    restart.nodes.length > 0 && (kind === 'controller-manager' || (kind === 'node' && !before.has(name)));
  const unheld = (members: readonly MemberPlan[]) => members.filter((member) => !isHeld(member));
  const outcome = { withoutPlugin: [] as string[], changes: [] as string[], areNodesMissing: false };
  const { withoutPlugin } = outcome;
  const steps: (Step | false)[] = [
    managesMembers && {
      title: 'Creating certificates',
      run: () => writeMemberFiles(lab),
    },
    { title: `Preparing the network (${plan.driver})`, run: (tell) => driver.prepare(lab, tell) },
    restart.members.length > 0 && {
      title: `Stopping ${listNames(restart.members.map(({ name }) => name))}`,
      async run(tell) {
        await restart.stop(tell);
        outcome.areNodesMissing = restart.nodes.length > 0;
        sinceMs = (await driver.wake?.(tell)) ?? Date.now();
      },
    },
    {
      title: `Starting ${first.length} members`,
      async run(tell) {
        if (restart.members.length === 0) await restart.stop();
        await start(unheld(first), tell);
        if (lost !== undefined)
          throw new Error(
            `the nodes have started, but the API is down until ${lost.name} has a static pod manifest`,
          );
      },
    },
    // Skip this step in a light lab (all components in one process), because loading the etcd client takes about as long as starting the
    // whole lab.
    !hasEmbeddedEtcd && {
      title: 'Waiting for etcd to elect a leader',
      run: (tell) => storeReady({ ...waiter, tell }),
    },
    !hasBuiltInRoles && {
      title: `Creating RBAC roles and starting ${needed.length - first.length} more members`,
      async run(tell) {
        await rolesReady({ ...waiter, tell });
        await start(unheld(needed));
      },
    },
    restart.nodes.length > 0 && {
      title: 'Waiting for the restarted nodes',
      async run(tell) {
        await nodesReady({ ...waiter, tell }, started, sinceMs, restart.nodes);
        outcome.areNodesMissing = false;
        await start(needed.filter(isHeld));
      },
    },
    {
      title: `Waiting for nodes to ${hasOwnCni ? 'register' : 'be Ready'}`,
      async run(tell) {
        withoutPlugin.push(...(await nodesReady({ ...waiter, tell }, started, sinceMs)));
        outcome.changes.push(...(await nodesLabelled({ ...waiter, tell })));
      },
    },
    {
      title: 'Waiting for the scheduler and controllers',
      run: (tell, skip) =>
        Promise.all([
          controllersReady({ ...waiter, tell }, needed, started, sinceMs),
          advertiseRegistry(lab).catch((error: unknown) =>
            skip(`Could not write the ConfigMap local-registry-hosting: ${errorMessage(error)}`),
          ),
          // In a lab with kubeadm's objects, the next step writes cluster-info.
          !hasKubeadmObjects(plan) &&
            ensureClusterInfo(lab).catch((error: unknown) =>
              skip(`Could not write the ConfigMap cluster-info: ${errorMessage(error)}`),
            ),
        ]),
    },
    hasIngressOff(plan) && {
      title: 'Removing the add-ons that are turned off',
      async run(_, skip) {
        const { removeAddonObjects } = await import('../addons/turn-off.ts');
        using client = await adminClient(lab);
        await removeAddonObjects(client, addons).catch((error: unknown) =>
          skip(`Could not remove the objects of the add-ons that are turned off: ${errorMessage(error)}`),
        );
      },
    },
    hasKubeadmObjects(plan) && {
      title: 'Waiting for the pods in kube-system',
      run: async (tell, skip) =>
        (await import('../addons/install.ts')).addonsReady(
          { ...waiter, tell },
          { started, sinceMs, withoutPlugin },
          skip,
        ),
    },
    !hasOwnCni &&
      !hasKubeadmObjects(plan) && {
        title: 'Waiting for DNS',
        isSkipped: !hasBuiltInCni,
        run: (tell) => dnsReady({ ...waiter, tell }),
      },
    isMinikubeProfile &&
      plan.addons !== undefined && {
        title: 'Waiting for the add-ons',
        async run(tell, skip) {
          const { syncMinikubeAddons } = await import('../addons/minikube.ts');
          using client = await adminClient(lab);
          const brief = { ...waiter, tell, waitMs: Math.min(waiter.waitMs, ADDONS_MS) };
          await syncMinikubeAddons(client, plan)
            .then((check) => until('the add-ons', brief, check))
            .catch((error: unknown) => skip(`The add-ons are not ready: ${errorMessage(error)}`));
        },
      },
    new SaveFolder(lab.folder.images).isFirstDue &&
      canBeSaved && {
        title: 'Saving the initial state for "kubelab reset"',
        async run(_, skip) {
          // Check again, because a Docker Compose lab may have saved its initial state while the earlier steps ran.
          if (!new SaveFolder(lab.folder.images).isFirstDue) return;
          await saveFirstReady(labSite(lab), hasBuiltInCni && hasAddon(plan, 'gateway-api')).catch(
            (error: unknown) =>
              skip(`Could not save the initial state for "kubelab reset": ${errorMessage(error)}`),
          );
        },
      },
    standby.length > 0 && {
      title: `Starting ${standby.length} standby members`,
      run: () => start(standby),
    },
    plan.insecurePort !== undefined && {
      title: `Starting the unauthenticated proxy on 127.0.0.1:${plan.insecurePort}`,
      run: () => startProxy(lab),
    },
  ];
  return { steps: steps.filter((step) => step !== false), outcome };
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
 * Renews the lab's certificates if necessary, and updates their copy in the user's kubeconfig. Members read their
 * certificates when they start, so the lab is stopped first. If this command is killed, none keeps an old one.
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

/** Reports whether the port becomes free after a short wait. A killed process holds its port until its last thread has exited. */
async function becomesFree(port: number): Promise<boolean> {
  for (let tries = 0; tries < 10; tries++) {
    if (await canListen(port)) return true;
    await delay(200);
  }
  return false;
}

/** Fails if another program uses one of the lab's ports, because that program would receive the lab's requests. */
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
 * Returns the ports that must be free for a member to start. The load balancer only needs its API port, and still works if its Ingress
 * ports are in use.
 */
function neededPorts({ kind, published }: MemberPlan): number[] {
  return kind === 'lb' && published.rest !== undefined ? [published.rest] : Object.values(published);
}
