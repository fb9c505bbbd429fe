/**
 * The steps that start a lab, in the order in which `kubelab up` shows them. Each is a function that returns
 * its step, or false if this lab does not need it. Start reading at `STEPS`.
 */
import { errorMessage } from '@kubelab/component-base';
import type { MemberStatus, OpenLab } from '@kubelab/lab';
import { certifyAddresses, writeComponentFiles, writeNodeFiles } from '@kubelab/lab/folder';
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
import { startProxy } from '@kubelab/lab/processes';
import { labSite, SaveFolder, saveFirstReady } from '@kubelab/lab/saves';
import { adminClient } from '../cluster/clients.ts';
import type { Restart } from '../cluster/restart.ts';
import {
  controllersReady,
  dnsReady,
  nodesLabelled,
  nodesReady,
  rolesReady,
  storeReady,
  until,
  type Waiter,
} from '../cluster/wait-ready.ts';
import { ensureClusterInfo } from '../join/cluster-info.ts';
import type { Step } from '../reporter.ts';
import { advertiseRegistry } from '../up/registry-hosting.ts';

const STEPS: readonly ((startup: Startup) => Step | false)[] = [
  createCertificates,
  prepareNetwork,
  stopOutdatedMembers,
  startFirstMembers,
  waitForEtcd,
  createRolesAndStartTheRest,
  waitForRestartedNodes,
  waitForNodes,
  waitForControllers,
  removeDisabledAddons,
  waitForSystemPods,
  waitForDns,
  waitForMinikubeAddons,
  saveInitialState,
  startStandbyMembers,
  startInsecureProxy,
];

/** An add-on's pod may be unable to start, for example because its node is stopped. */
const ADDONS_MS = 30_000;

/** The state of a lab before it is started. */
interface Found {
  readonly before: ReadonlyMap<string, MemberStatus>;
  /** The members whose static pod manifests the user has removed. */
  readonly removed: readonly MemberPlan[];
  /** The nodes whose frozen kubelets have been restarted. */
  readonly thawed: readonly string[];
  readonly restart: Restart;
}

/** What the steps know. Only `progress` changes while they run. */
interface Startup extends Found {
  readonly lab: OpenLab;
  readonly waiter: Omit<Waiter, 'tell'>;
  /** The members that the lab needs to be ready. */
  readonly needed: readonly MemberPlan[];
  /** Those of `needed` that do not have to wait for RBAC roles. */
  readonly first: readonly MemberPlan[];
  /** Further replicas, which only wait to become the leader. */
  readonly standby: readonly MemberPlan[];
  /** The names of the members that this start launches or restarts. */
  readonly started: ReadonlySet<string>;
  readonly progress: Progress;
}

/** What the steps pass on to later steps, and to the caller. */
interface Progress {
  /** A heartbeat of a member in `started` only counts if it is newer than this. */
  sinceMs: number;
  /** True from when outdated nodes are stopped until they are Ready again. */
  areNodesMissing: boolean;
  /** The nodes that are NotReady only because the user has not installed a CNI plugin yet. */
  withoutPlugin: readonly string[];
  /** Describes the changes that were made to the nodes' labels and taints. */
  changes: readonly string[];
}

/** Returns the steps that start this lab, and the `progress` that they fill in as they run. */
export function startSteps(
  waiter: Omit<Waiter, 'tell'>,
  found: Found,
  sinceMs: number,
): { steps: Step[]; progress: Readonly<Progress> } {
  const { lab } = waiter;
  const { before, removed, thawed, restart } = found;
  const wanted = MEMBER_KINDS.flatMap((kind) => membersOf(lab.plan, kind)).filter(
    (member) => !lab.state.down.includes(member.name) && !removed.includes(member),
  );
  const { needed, standby } = withoutStandby(wanted);
  const first = firstToStart(lab.plan, needed);

  const isLaunched = ({ name }: MemberPlan) =>
    ['down', 'restarting'].includes(before.get(name)?.state ?? 'down') || thawed.includes(name);
  const started = new Set([...wanted.filter(isLaunched), ...restart.members].map(({ name }) => name));

  const progress = { sinceMs, areNodesMissing: false, withoutPlugin: [], changes: [] };
  const startup = { ...found, lab, waiter, needed, first, standby, started, progress };
  return { steps: STEPS.flatMap((step) => step(startup) || []), progress };
}

function createCertificates({ lab }: Startup): Step | false {
  if (!describeLab(lab.plan).managesMembers) return false;
  return { title: 'Creating certificates', run: () => writeMemberFiles(lab) };
}

function prepareNetwork({ lab }: Startup): Step {
  return {
    title: `Preparing the network (${lab.plan.driver})`,
    run: (tell) => lab.driver.prepare(lab, tell),
  };
}

function stopOutdatedMembers({ lab, restart, progress }: Startup): Step | false {
  if (restart.members.length === 0) return false;
  return {
    title: `Stopping ${listNames(restart.members.map(({ name }) => name))}`,
    async run(tell) {
      await restart.stop(tell);
      progress.areNodesMissing = restart.nodes.length > 0;
      progress.sinceMs = (await lab.driver.wake?.(tell)) ?? Date.now();
    },
  };
}

function startFirstMembers(startup: Startup): Step {
  const { lab, first, needed, removed, restart } = startup;
  const lost = removed.find(
    ({ kind }) => (kind === 'etcd' || kind === 'apiserver') && !needed.some((each) => each.kind === kind),
  );
  return {
    title: `Starting ${first.length} members`,
    async run(tell) {
      if (restart.members.length === 0) await restart.stop();
      await start(lab, withoutHeld(first, startup), tell);
      if (lost !== undefined)
        throw new Error(
          `the nodes have started, but the API is down until ${lost.name} has a static pod manifest`,
        );
    },
  };
}

function waitForEtcd({ lab, waiter }: Startup): Step | false {
  // In a light lab, loading the etcd client would take about as long as starting the whole lab.
  if (describeLab(lab.plan).hasEmbeddedEtcd) return false;
  return { title: 'Waiting for etcd to elect a leader', run: (tell) => storeReady({ ...waiter, tell }) };
}

function createRolesAndStartTheRest(startup: Startup): Step | false {
  const { lab, waiter, needed, first } = startup;
  if (describeLab(lab.plan).hasBuiltInRoles) return false;
  return {
    title: `Creating RBAC roles and starting ${needed.length - first.length} more members`,
    async run(tell) {
      await rolesReady({ ...waiter, tell });
      await start(lab, withoutHeld(needed, startup));
    },
  };
}

function waitForRestartedNodes(startup: Startup): Step | false {
  const { lab, waiter, needed, started, restart, progress } = startup;
  if (restart.nodes.length === 0) return false;
  const held = needed.filter((member) => isHeld(member, startup));
  return {
    title: 'Waiting for the restarted nodes',
    async run(tell) {
      await nodesReady({ ...waiter, tell }, started, progress.sinceMs, restart.nodes);
      progress.areNodesMissing = false;
      await start(lab, held);
    },
  };
}

function waitForNodes({ lab, waiter, started, progress }: Startup): Step {
  return {
    title: `Waiting for nodes to ${lab.plan.cni === 'none' ? 'register' : 'be Ready'}`,
    async run(tell) {
      progress.withoutPlugin = await nodesReady({ ...waiter, tell }, started, progress.sinceMs);
      progress.changes = await nodesLabelled({ ...waiter, tell });
    },
  };
}

function waitForControllers({ lab, waiter, needed, started, progress }: Startup): Step {
  return {
    title: 'Waiting for the scheduler and controllers',
    run: (tell, skip) =>
      Promise.all([
        controllersReady({ ...waiter, tell }, needed, started, progress.sinceMs),
        advertiseRegistry(lab).catch((error: unknown) =>
          skip(`Could not write the ConfigMap local-registry-hosting: ${errorMessage(error)}`),
        ),
        // In a lab with kubeadm's objects, `waitForSystemPods` writes cluster-info.
        !hasKubeadmObjects(lab.plan) &&
          ensureClusterInfo(lab).catch((error: unknown) =>
            skip(`Could not write the ConfigMap cluster-info: ${errorMessage(error)}`),
          ),
      ]),
  };
}

function removeDisabledAddons({ lab }: Startup): Step | false {
  if (!hasIngressOff(lab.plan)) return false;
  return {
    title: 'Removing the add-ons that are turned off',
    async run(_, skip) {
      const { removeAddonObjects } = await import('../addons/turn-off.ts');
      using client = await adminClient(lab);
      await removeAddonObjects(client, lab.plan.addons ?? {}).catch((error: unknown) =>
        skip(`Could not remove the objects of the add-ons that are turned off: ${errorMessage(error)}`),
      );
    },
  };
}

function waitForSystemPods({ lab, waiter, started, progress }: Startup): Step | false {
  if (!hasKubeadmObjects(lab.plan)) return false;
  return {
    title: 'Waiting for the pods in kube-system',
    async run(tell, skip) {
      const { addonsReady } = await import('../addons/install.ts');
      const { sinceMs, withoutPlugin } = progress;
      await addonsReady({ ...waiter, tell }, { started, sinceMs, withoutPlugin }, skip);
    },
  };
}

function waitForDns({ lab, waiter }: Startup): Step | false {
  if (lab.plan.cni === 'none' || hasKubeadmObjects(lab.plan)) return false;
  return {
    title: 'Waiting for DNS',
    isSkipped: !describeLab(lab.plan).hasBuiltInCni,
    run: (tell) => dnsReady({ ...waiter, tell }),
  };
}

function waitForMinikubeAddons({ lab, waiter }: Startup): Step | false {
  if (!describeLab(lab.plan).isMinikubeProfile || lab.plan.addons === undefined) return false;
  return {
    title: 'Waiting for the add-ons',
    async run(tell, skip) {
      const { syncMinikubeAddons } = await import('../addons/minikube.ts');
      using client = await adminClient(lab);
      const brief = { ...waiter, tell, waitMs: Math.min(waiter.waitMs, ADDONS_MS) };
      await syncMinikubeAddons(client, lab.plan)
        .then((check) => until('the add-ons', brief, check))
        .catch((error: unknown) => skip(`The add-ons are not ready: ${errorMessage(error)}`));
    },
  };
}

function saveInitialState({ lab }: Startup): Step | false {
  const { canBeSaved, hasBuiltInCni } = describeLab(lab.plan);
  const isDue = () => new SaveFolder(lab.folder.images).isFirstDue;
  if (!canBeSaved || !isDue()) return false;
  return {
    title: 'Saving the initial state for "kubelab reset"',
    async run(_, skip) {
      // A Docker Compose lab may have saved its initial state while the earlier steps ran.
      if (!isDue()) return;
      await saveFirstReady(labSite(lab), hasBuiltInCni && hasAddon(lab.plan, 'gateway-api')).catch(
        (error: unknown) =>
          skip(`Could not save the initial state for "kubelab reset": ${errorMessage(error)}`),
      );
    },
  };
}

function startStandbyMembers({ lab, standby }: Startup): Step | false {
  if (standby.length === 0) return false;
  return { title: `Starting ${standby.length} standby members`, run: () => start(lab, standby) };
}

function startInsecureProxy({ lab }: Startup): Step | false {
  const port = lab.plan.insecurePort;
  if (port === undefined) return false;
  return { title: `Starting the unauthenticated proxy on 127.0.0.1:${port}`, run: () => startProxy(lab) };
}

/** Writes the files that members read when they start. */
export async function writeMemberFiles(lab: OpenLab): Promise<void> {
  const { listen, certSans } = lab.plan;
  await Promise.all([writeNodeFiles(lab), writeComponentFiles(lab)]);
  for (const { name } of (listen ?? certSans) ? membersOf(lab.plan, 'apiserver') : [])
    await certifyAddresses(lab, name, []);
}

function start(lab: OpenLab, members: readonly MemberPlan[], tell?: (line: string) => void): Promise<void> {
  return lab.driver.start(lab, members, { tell, keepsFilesMissing: describeLab(lab.plan).hasSystemd });
}

/**
 * Whether a member has to wait for the restarted nodes. The controllers do, so that they evict no pods. So do
 * new nodes, which would be left over if the change is undone.
 */
function isHeld({ kind, name }: MemberPlan, { restart, before }: Found): boolean {
  if (restart.nodes.length === 0) return false;
  return kind === 'controller-manager' || (kind === 'node' && !before.has(name));
}

function withoutHeld(members: readonly MemberPlan[], found: Found): MemberPlan[] {
  return members.filter((member) => !isHeld(member, found));
}
