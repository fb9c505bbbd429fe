import { setTimeout as delay } from 'node:timers/promises';
import { getCondition, type Lease, lacksCniPlugin, type Node } from '@kubelab/api';
import { errorMessage } from '@kubelab/component-base';
import { type DriverLab, inTurns, type OpenLab } from '@kubelab/lab';
import { patchObject, readApiText } from '@kubelab/lab/api';
import { gatewayAccess, recordedMarks, recordMarks } from '@kubelab/lab/folder';
import {
  changedMarksPatch,
  describeLab,
  describeMarksChange,
  describeMember,
  listNames,
  type MemberPlan,
  marksOf,
  marksPatch,
  membersOf,
  NODES_MAX,
  stoppingPatch,
} from '@kubelab/lab/plan';
import { StoreGateway } from '@kubelab/lab/saves';
import { runsControllers } from '../core/enabled-controllers.ts';
import { registersItself } from '../core/kubelet-args.ts';
import { storeClient } from './clients.ts';
import { setStopping } from './end-pods.ts';
import type { FailingMembers } from './failing.ts';

/** The polling interval is a fraction of the time waited so far, within these bounds. */
const POLL = { share: 1 / 20, minMs: 20, maxMs: 250 };
/**
 * Checks for crash-looping components are less frequent, because with Docker each check runs several
 * commands.
 */
const FAILING_POLL = { share: 1 / 5, minMs: 1000, maxMs: 5000 };
/** The readiness timeout. It is long enough for a first start, which includes compilation. */
export const READY_MS = 180_000;
/**
 * A node writes the configuration of the built-in CNI plugin within this time after its kubelet has started,
 * unless the user has removed it.
 */
const CNI_MS = 20_000;
const NO_API = 'the API server is not responding yet';
const NODES_PATH = '/api/v1/nodes';
const NODE_LEASES_PATH = '/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases';

function intervalMs({ share, minMs, maxMs }: typeof POLL, startMs: number): number {
  return Math.min(maxMs, Math.max(minMs, share * (performance.now() - startMs)));
}

/**
 * The settings for waiting until a lab is ready. `tell` reports what is still missing. The wait fails early
 * if a component is crash-looping.
 */
export interface Waiter {
  readonly lab: OpenLab;
  readonly failing: FailingMembers;
  readonly waitMs: number;
  readonly tell: (line: string) => void;
}

export class WaitTimeout extends Error {}

/** Thrown by a check to stop the wait, because only the user can fix the problem. */
class WaitFailure extends Error {}

/**
 * Polls until `check` returns undefined. Until then, `check` returns a description of what is still missing,
 * which becomes the error message on a timeout.
 */
export async function until(
  what: string,
  { failing, waitMs, tell }: Waiter,
  check: () => Promise<string | undefined>,
): Promise<void> {
  const startMs = performance.now();
  let lookedMs = startMs;
  let last = '';
  let told = '';
  let failure: string | undefined;
  while (performance.now() < startMs + waitMs) {
    const missing = await check().catch(reasonOf);
    if (missing === undefined) return;
    if (performance.now() - lookedMs > intervalMs(FAILING_POLL, startMs)) {
      failure = await failing.describe();
      lookedMs = performance.now();
    }
    const cause = failure === undefined ? '' : ` (${failure})`;
    // The errors of a server that is starting vary and look like failures, so only a timeout shows them.
    const line = missing.replace(/(?<=is not responding yet): .*/s, '') + cause;
    if (line !== told) tell(line);
    [told, last] = [line, missing + cause];
    await delay(intervalMs(POLL, startMs));
  }
  throw new WaitTimeout(`timed out after ${waitMs / 1000} s waiting for ${what}: ${last}`);
}

/**
 * Returns an error's message for the progress line. Connections are refused until the API server listens, and
 * the load balancer closes them until one is ready. Node.js has two different messages for ECONNRESET, so a
 * fixed one is used instead.
 */
function reasonOf(error: unknown): string {
  if (error instanceof WaitFailure) throw error;
  const { code } = error as NodeJS.ErrnoException;
  const message = errorMessage(error);
  if (code === 'ECONNRESET') return NO_API;
  return code === 'ECONNREFUSED' || /: 50[0-4] /.test(message) ? `${NO_API}: ${message}` : message;
}

/** Extracts the operating system's error from gRPC's message about a failed connection. */
function connectionError(text: string): string {
  return /Last error: (?:Error: )?(.+?)\.? Resolution note:/.exec(text)?.[1] ?? text;
}

/** Waits until etcd has a leader. */
export async function storeReady(waiter: Waiter): Promise<void> {
  const { lab } = waiter;
  // The gRPC client takes a quarter of a second to load, but a store that the user provides may serve nothing
  // else.
  using client = describeLab(lab.plan).hasExternalEtcd
    ? await storeClient(lab)
    : new StoreGateway(await gatewayAccess(lab));
  const probe = (): Promise<unknown> =>
    client instanceof StoreGateway
      ? client.requireHealthy()
      : client.range({ key: Buffer.from('/registry/health') });

  waiter.failing.awaited = membersOf(lab.plan, 'etcd');
  await until('etcd to be ready', waiter, () =>
    probe().then(
      () => undefined,
      (error: unknown) => `etcd is not responding yet: ${connectionError(errorMessage(error))}`,
    ),
  );
}

/** Waits until the upstream kube-apiserver is ready, and creates the lab's RBAC roles. */
export async function rolesReady(waiter: Waiter): Promise<void> {
  const { upstreamCheck } = await import('./upstream-roles.ts');
  waiter.failing.awaited = membersOf(waiter.lab.plan, 'apiserver');
  await until('kube-apiserver to be ready', waiter, upstreamCheck(waiter.lab));
}

/**
 * Waits until every node, or each of `only`, is Ready. A node that only lacks the user's CNI plugin counts as
 * ready, and the names of such nodes are returned. A node that no controller will give a pod CIDR only has to
 * register.
 *
 * A node in `started` must have reported its status since `sinceMs`, because until then the API shows its old
 * status. With systemd, a node can be running without a kubelet, so every node must also have renewed its
 * Lease since `sinceMs`. So must those in `only`.
 */
export async function nodesReady(
  waiter: Waiter,
  started: ReadonlySet<string>,
  sinceMs: number,
  only?: readonly MemberPlan[],
): Promise<string[]> {
  const { lab } = waiter;
  const expected = expectedNodes(lab).filter((node) => only?.some(({ name }) => name === node.name) ?? true);
  const { hasSystemd, hasBuiltInCni } = describeLab(lab.plan);
  const assignsCidrs = runsControllers(lab.plan, 'nodeipam');
  const lacksPlugin = (node: Node | undefined) => lacksCniPlugin(node?.status?.conditions);
  const hasReportedReady = (node: Node) =>
    isReady(node, started.has(node.metadata.name) ? sinceMs : 0, assignsCidrs);

  let withoutPlugin: string[] = [];
  let pluginDueMs: number | undefined;
  await until('all nodes to be Ready', waiter, async () => {
    waiter.failing.awaited = membersOf(lab.plan, 'apiserver');
    const all = await listNodes(lab);
    // With the built-in CNI plugin, keep waiting for nodes that report no plugin. Their runtime may start
    // before it is configured.
    const nodes = hasBuiltInCni ? all.filter((node) => !lacksPlugin(node)) : all;
    withoutPlugin = nodes.filter(lacksPlugin).map(({ metadata }) => metadata.name);

    const ready = new Set(nodes.filter(hasReportedReady).map(({ metadata }) => metadata.name));
    const alive = hasSystemd || only !== undefined ? await renewedSince(lab, sinceMs) : ready;
    const missing = expected.filter(({ name }) => !ready.has(name) || !alive.has(name));
    waiter.failing.awaited = missing;
    if (missing.length === 0) return undefined;

    const first = all.find(({ metadata }) => metadata.name === missing[0]?.name);
    const { message, status } = getCondition(first?.status?.conditions, 'Ready') ?? {};
    const awaitsPlugin = lacksPlugin(first) && missing.every(({ name }) => alive.has(name));
    pluginDueMs = awaitsPlugin ? (pluginDueMs ?? performance.now() + CNI_MS) : undefined;
    const isPluginOverdue = pluginDueMs !== undefined && performance.now() > pluginDueMs;
    if (isPluginOverdue)
      throw new WaitFailure(`${first?.metadata.name} is not ready: ${message} (check its /etc/cni/net.d)`);

    // Poll less often in a large lab, because listing many nodes takes CPU time away from the nodes that are
    // still starting.
    if (expected.length > NODES_MAX) await delay(expected.length);
    const reason = status === 'False' && message ? `: ${message}` : '';
    return `waiting for ${listNames(missing.map(({ name }) => name))}${reason}`;
  });
  return withoutPlugin;
}

/**
 * Waits until the scheduler and the controller manager have synced their caches. It checks for the
 * scheduler's Lease and the default ServiceAccount. Either check is skipped if the user's flags may prevent
 * that object from being created.
 */
export async function controllersReady(
  waiter: Waiter,
  members: readonly MemberPlan[],
  started: ReadonlySet<string>,
  sinceMs: number,
): Promise<void> {
  const { lab } = waiter;
  const expected = (kind: 'scheduler' | 'controller-manager', flags: RegExp) =>
    Object.keys(lab.plan.extraArgs?.[kind] ?? {}).some((flag) => flags.test(flag))
      ? undefined
      : members.find(
          (member) => member.kind === kind && !lab.state.down.includes(member.host ?? member.name),
        );
  const waitFor = async (member: MemberPlan, path: string, isThere: (text: string) => boolean) => {
    waiter.failing.awaited = [member];
    await until(`${member.name} to be ready`, waiter, async () => {
      const text = await readApiText(lab, path).catch((error: unknown) => {
        if (!errorMessage(error).startsWith(`${path}: 404`)) throw error;
      });
      return text !== undefined && isThere(text)
        ? undefined
        : `waiting for ${member.name} to sync its caches`;
    });
  };
  const manager = expected('controller-manager', /^controllers$/);
  if (manager !== undefined)
    await waitFor(manager, '/api/v1/namespaces/default/serviceaccounts/default', () => true);
  const scheduler = expected('scheduler', /^(config|leader-elect(-resource-.*)?)$/);
  if (scheduler === undefined || describeMember(lab.plan, scheduler).leadsUnelected) return;
  const fromMs = started.has(scheduler.name) ? sinceMs - CLOCK_SLACK_MS : 0;
  await waitFor(
    scheduler,
    '/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/kube-scheduler',
    (text) => Date.parse((JSON.parse(text) as Lease).spec.renewTime ?? '') >= fromMs,
  );
}

/**
 * Applies the nodes' labels and taints, and describes the changes to existing nodes. It retries, because on a
 * slow machine a request can fail even after the nodes are Ready.
 */
export async function nodesLabelled(waiter: Waiter): Promise<string[]> {
  const changes = new Map<string, string>();
  await until('the nodes to be labeled', waiter, () => labelNodes(waiter.lab, changes).then(() => undefined));
  return [...Map.groupBy(changes.keys(), (name) => changes.get(name))].map(
    ([change, names]) => `Changed ${listNames(names)}: ${change}`,
  );
}

/**
 * Returns the running nodes that register themselves. Other nodes wait until the user creates their Node
 * object.
 */
function expectedNodes({ plan, state }: OpenLab): MemberPlan[] {
  return membersOf(plan, 'node').filter(
    ({ name, node }) => !state.down.includes(name) && registersItself(node?.kubeletExtraArgs),
  );
}

/**
 * Waits until DNS answers a query for the `kubernetes.default` Service on every node, or on the nodes in
 * `only`.
 */
export async function dnsReady(waiter: Waiter, only?: readonly string[]): Promise<void> {
  const { lab } = waiter;
  // A node starts its DNS server once it has a pod CIDR.
  if (!runsControllers(lab.plan, 'nodeipam')) return;
  const nodes = expectedNodes(lab).filter((node) => only?.includes(node.name) ?? true);
  const name = `kubernetes.default.svc.${lab.plan.clusterDomain}`;
  await until('DNS to respond', waiter, async () => {
    let reason = '';
    const onError = (error: unknown) => void (reason = `: ${errorMessage(error)}`);
    const answers = await Promise.all(nodes.map((node) => lab.driver.resolves(lab, node, name, onError)));
    const silent = nodes.filter((_, i) => answers[i] !== true);
    waiter.failing.awaited = silent;
    return silent.length === 0
      ? undefined
      : `waiting for DNS on ${silent.map((node) => node.name).join(', ')}${reason}`;
  });
}

/**
 * The tolerance for comparing heartbeat times. They are truncated to seconds, and the members' clock may
 * differ from this machine's.
 */
const CLOCK_SLACK_MS = 2000;

function isReady(node: Node, sinceMs: number, assignsCidrs: boolean): boolean {
  const ready = node.status?.conditions?.find(({ type }) => type === 'Ready');
  return (
    (ready?.status === 'True' ||
      lacksCniPlugin(node.status?.conditions) ||
      (!assignsCidrs && node.spec?.podCIDR === undefined)) &&
    Date.parse(ready?.lastHeartbeatTime ?? '') >= Math.max(0, sinceMs - CLOCK_SLACK_MS)
  );
}

/**
 * Lists the nodes without retrying. The typed client's backoff would delay noticing that the lab has started.
 */
async function listNodes(lab: DriverLab): Promise<readonly Node[]> {
  return (JSON.parse(await readApiText(lab, NODES_PATH)) as { readonly items: readonly Node[] }).items;
}

/**
 * Returns the names of the nodes whose Leases have been renewed since `sinceMs`. Leases are used because
 * their `renewTime` is exact, unlike the heartbeat time in a Node's status.
 */
async function renewedSince(lab: DriverLab, sinceMs: number): Promise<Set<string>> {
  const { items } = JSON.parse(await readApiText(lab, NODE_LEASES_PATH)) as { readonly items: Lease[] };
  const renewed = items.filter(({ spec }) => Date.parse(spec.renewTime ?? '') >= sinceMs);
  return new Set(renewed.map(({ metadata }) => metadata.name));
}

/**
 * Sets the labels and taints from the lab's configuration on new nodes, and applies its changes to the
 * others.
 */
async function labelNodes(lab: OpenLab, changes: Map<string, string>): Promise<void> {
  const nodes = new Map((await listNodes(lab)).map((node) => [node.metadata.name, node]));
  const applied = new Map(Object.entries(await recordedMarks(lab.folder.images)));
  await inTurns(membersOf(lab.plan, 'node'), async (member) => {
    const { name } = member;
    const node = nodes.get(name);
    if (node !== undefined && stoppingPatch(node, false) !== undefined) await setStopping(lab, member, false);
    const marks = marksOf(lab.plan, member);
    const had = applied.get(name) ?? marks;
    const change = node && changedMarksPatch(node, had, marks);
    const patch = (node && marksPatch(node, marks)) ?? change;
    if (change !== undefined) changes.set(name, describeMarksChange(had, marks));
    if (patch !== undefined) await patchObject(lab, `${NODES_PATH}/${name}`, patch);
  });
  await recordMarks(lab);
}
