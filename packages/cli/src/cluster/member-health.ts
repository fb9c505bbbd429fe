/** Waits until single members work after they were started. `wait-ready.ts` does that for a whole lab. */
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { get } from 'node:https';
import { setTimeout as delay } from 'node:timers/promises';
import { connect as connectTls } from 'node:tls';
import type { Lease } from '@kubelab/api';
import type { MemberStatus, OpenLab } from '@kubelab/lab';
import { readApiText } from '@kubelab/lab/api';
import { gatewayAccess, withoutManifests } from '@kubelab/lab/folder';
import {
  describeLab,
  describeMember,
  findMember,
  fromHost,
  hasKubeadmObjects,
  lastError,
  listNames,
  type MemberKind,
  type MemberPlan,
  membersOf,
} from '@kubelab/lab/plan';
import { entriesSince, hasLostElection } from '../core/node-log.ts';
import { nameFlag } from '../core/text.ts';
import type { Reporter } from '../reporter.ts';
import { dial, dialLoopback } from './dial-from-node.ts';
import { FailingMembers } from './failing.ts';
import { dnsReady, nodesReady, READY_MS, until, type Waiter } from './wait-ready.ts';

type States = ReadonlyMap<string, MemberStatus>;

/**
 * The port that shows whether a member works, and its health endpoint. Without one, a connection is enough.
 */
const HEALTH: Partial<Record<MemberKind, readonly [port: string, path?: string]>> = {
  apiserver: ['rest', '/readyz'],
  scheduler: ['https', '/readyz'],
  'controller-manager': ['https', '/healthz'],
  addons: ['https', '/healthz'],
  lb: ['rest'],
  images: ['https'],
  dashboard: ['metrics'],
};
const ANSWER_MS = 3000;
/** How long a member that cannot become ready is watched for a crash. */
const BLOCKED_MS = 2000;
/** Matches the place that `lastError` adds. An error with one is a bug, so another attempt would fail too. */
const WITH_PLACE = /\.ts:\d+\)$/;

/**
 * Returns the time by the members' clock, which differs from this machine's if they run in a virtual machine.
 */
export async function membersClock(lab: OpenLab): Promise<() => number> {
  const offsetMs = ((await lab.driver.wake?.(() => undefined)) ?? Date.now()) - Date.now();
  return () => Date.now() + offsetMs;
}

/**
 * Resolves when these members work, and fails with their error if they crash. If they depend on a part of the
 * lab that is down, it only warns, so that members can be started in any order.
 */
export async function awaitMembers(
  opened: OpenLab,
  members: readonly MemberPlan[],
  sinceMs: number,
  { warn }: Pick<Reporter, 'warn'>,
): Promise<void> {
  const lab = { ...opened, state: (await opened.folder.read()) ?? opened.state };
  const before = await lab.driver.status(lab);
  const failing = new StartingMembers(lab, before, members, sinceMs);
  const waiter = { lab, failing, waitMs: READY_MS, tell: () => undefined };
  const unavailable = await unavailableMembers(lab, before);
  const byObstacle = Map.groupBy(members, (member) => {
    if (!describeLab(lab.plan).hasControlPlane) return 'the cluster belongs to another lab';
    return before.get(member.name)?.isCut === true ? 'it is cut off' : obstacleOf(lab, member, unavailable);
  });

  const checked = byObstacle.get(undefined) ?? [];
  const hasApi = obstacleOf(lab, { kind: 'node' }, unavailable) === undefined;
  for (const member of checked.filter(({ kind }) => kind !== 'node')) {
    failing.awaited = [member];
    await until(`${member.name} to be ready`, waiter, () => problemOf(lab, member, hasApi, sinceMs));
  }
  const nodes = checked.filter(({ kind }) => kind === 'node');
  if (nodes.length > 0) await nodesWork(waiter, nodes, sinceMs);

  if (checked.length < members.length) await delay(BLOCKED_MS).then(() => failing.describe());
  for (const [obstacle, blocked] of byObstacle)
    if (obstacle !== undefined)
      warn(`warning: not waiting for ${listNames(blocked.map(({ name }) => name))}, because ${obstacle}`);
}

/** Gives up on the members that were just started sooner than `up` does, because the user is waiting. */
class StartingMembers extends FailingMembers {
  readonly #lab: OpenLab;
  readonly #before: States;
  readonly #members: readonly MemberPlan[];
  readonly #sinceMs: number;

  constructor(lab: OpenLab, before: States, members: readonly MemberPlan[], sinceMs: number) {
    // Without their nodes' states, the earlier failures of static pods do not count.
    super(lab, new Map([...before].filter(([name]) => !members.some(({ host }) => host === name))));
    this.#lab = lab;
    this.#before = before;
    this.#members = members;
    this.#sinceMs = sinceMs;
  }

  override async describe(): Promise<string | undefined> {
    const lab = this.#lab;
    const states = await lab.driver.status(lab);
    for (const member of this.#members) {
      const { name, kind, process } = member;
      const exits = (states.get(name)?.restarts ?? 0) - (this.#before.get(name)?.restarts ?? 0);
      // A node keeps running if one of its processes crashes, and so does the container of a light lab.
      const mayHide =
        kind === 'node' ? process === undefined : !describeMember(lab.plan, member).canStopAlone;
      if (exits === 0 && !mayHide && states.get(name)?.state !== 'restarting') continue;

      const lines = await lab.driver.lastLines(lab, member);
      const entries = entriesSince(lines, this.#sinceMs);
      const hidden = entries.findLast(
        ({ exitsInRow, msg }) => exitsInRow !== undefined || msg === 'start failed',
      );
      if (exits === 0 && mayHide && hidden === undefined) continue;
      const error = lastError(lines);
      if (WITH_PLACE.test(error) || (exits > 1 && !hasLostElection(entries)))
        throw new Error(`${name} has crashed: ${error} (see "kubelab logs ${name}${nameFlag(lab.plan)}")`);
    }
    return super.describe();
  }
}

/**
 * Returns the members that are stopped, paused, cut off or crash-looping. A static pod that is starting is
 * not.
 */
async function unavailableMembers(lab: OpenLab, states: States): Promise<Set<string>> {
  const stopped = [...lab.state.down, ...(await withoutManifests(lab)).map(({ name }) => name)];
  const isOut = ({ name, host }: MemberPlan): boolean => {
    const { state = 'down', isCut = false } = states.get(name) ?? {};
    const node = findMember(lab.plan, host ?? '');
    if (node === undefined) return state !== 'running' || isCut;
    return state === 'paused' || stopped.includes(name) || isOut(node);
  };
  return new Set(lab.plan.members.filter(isOut).map(({ name }) => name));
}

/** Returns the reason why a member cannot become ready, or why that cannot be checked. */
function obstacleOf(
  { plan }: OpenLab,
  { kind, host = '' }: Pick<MemberPlan, 'kind' | 'host'>,
  unavailable: ReadonlySet<string>,
): string | undefined {
  const count = (of: MemberKind) => membersOf(plan, of).filter(({ name }) => !unavailable.has(name)).length;
  if (unavailable.has(host)) return `${host} is unavailable`;
  if (kind === 'lb' || kind === 'images' || kind === 'dashboard') return undefined;

  const stores = membersOf(plan, 'etcd').length;
  if (stores > 0 && count('etcd') * 2 <= stores) return 'etcd has no quorum';
  if (kind === 'etcd' || kind === 'apiserver') return undefined;
  if (count('apiserver') === 0) return 'no API server is available';
  return kind === 'node' && count('lb') === 0 ? 'the load balancer is unavailable' : undefined;
}

/** Returns what a component still lacks, or undefined if it works. */
async function problemOf(lab: OpenLab, member: MemberPlan, hasApi: boolean, sinceMs: number) {
  const { kind, name } = member;
  // With these flags, the component may listen elsewhere or hold another Lease.
  const flags = Object.keys(lab.plan.extraArgs?.[kind as 'scheduler'] ?? {});
  if (kind === 'etcd') return etcdProblem(lab, member);
  if (!flags.some((flag) => /^(secure-port|bind-address)$/.test(flag))) await requireHealth(lab, member);
  if (kind === 'apiserver' && hasApi) await readApiText(lab, '/readyz');

  const isElected =
    (kind === 'scheduler' || kind === 'controller-manager') &&
    !describeMember(lab.plan, member).leadsUnelected &&
    !flags.some((flag) => /^(config|leader-elect(-resource-.*)?)$/.test(flag));
  if (!isElected || !hasApi) return undefined;

  const path = `/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/kube-${kind}`;
  const { holderIdentity, renewTime = '' } = (JSON.parse(await readApiText(lab, path)) as Lease).spec;
  if (!holderIdentity || !(Date.parse(renewTime) >= sinceMs))
    return `waiting for the ${kind} to elect a leader`;
  // Only the leader creates the controllers, so it may have crashed since the first check.
  if (holderIdentity === name && flags.length === 0) await requireHealth(lab, member);
  return undefined;
}

async function etcdProblem(lab: OpenLab, member: MemberPlan): Promise<string | undefined> {
  const { StoreGateway } = await import('@kubelab/lab/saves');
  using client = new StoreGateway(await gatewayAccess(lab));
  const url = `https://${fromHost(lab.plan, member, 'client')}`;
  const { leader } = await client.askMember<{ leader?: string }>(url, 'maintenance/status', {}, ANSWER_MS);
  return leader === undefined ? `${member.name} has no leader` : undefined;
}

async function requireHealth(lab: OpenLab, member: MemberPlan): Promise<void> {
  const [name = '', path] = HEALTH[member.kind] ?? [];
  const port = member.ports[name] ?? 0;
  const socket = await (member.address === undefined
    ? dialLoopback(lab, member, port)
    : dial(member.address, port));
  try {
    if (path === undefined) return;
    // The request contains no credentials, so the server's certificate does not matter.
    const createConnection = () => connectTls({ socket, rejectUnauthorized: false });
    const request = get({ path, createConnection, signal: AbortSignal.timeout(ANSWER_MS) });
    const [{ statusCode = 0 }] = (await once(
      request.on('error', () => socket.destroy()),
      'response',
    )) as [IncomingMessage];
    request.destroy();
    // A server that rejects anonymous requests is up too.
    if (statusCode >= 500) throw new Error(`${path} of ${member.name} returns ${statusCode}`);
  } finally {
    socket.destroy();
  }
}

async function nodesWork(waiter: Waiter, nodes: readonly MemberPlan[], sinceMs: number): Promise<void> {
  const { plan } = waiter.lab;
  await nodesReady(waiter, new Set(), sinceMs, nodes);
  if (describeLab(plan).hasBuiltInCni && !hasKubeadmObjects(plan))
    await dnsReady(
      waiter,
      nodes.map(({ name }) => name),
    );
}
