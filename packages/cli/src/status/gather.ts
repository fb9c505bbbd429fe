import { setTimeout as delay } from 'node:timers/promises';
import { getCondition, isMemberPod, lacksCniPlugin, Lease, Node, Pod } from '@kubelab/api';
import { cniPluginsOf, otherEnforcerOf } from '@kubelab/api/cni';
import { type LongerGracePeriod, longerGracePeriods } from '@kubelab/api/grace-period';
import { errorMessage } from '@kubelab/component-base';
import type { MemberState, OpenLab } from '@kubelab/lab';
import { upstreamLeaders } from '@kubelab/lab/api';
import {
  describeLab,
  describeMember,
  hasKindObjects,
  type LabPlan,
  type MemberKind,
  membersOf,
} from '@kubelab/lab/plan';
import { expiryProblem } from '../cluster/certificate-expiry.ts';
import { adminClient } from '../cluster/clients.ts';
import { type CrashLoop, crashLoops } from './crash-loops.ts';
import { etcdStatuses } from './etcd-status.ts';
import { fullDisk } from './full-disk.ts';
import { explainFullEtcd, NO_SPACE_ALARM } from './full-etcd.ts';
import { asParagraph } from './lab-problem.ts';
import { checkWatches, type WatchFields, watchFields } from './watches.ts';

/** The format of `kubelab status --json`, which scripts depend on. */
export interface LabStatus extends WatchFields {
  readonly name: string;
  readonly driver: string;
  readonly members: readonly MemberReport[];
  /**
   * A full disk or etcd, expiring certificates, and the errors that etcd members report. Only present if
   * there are any.
   */
  readonly problems?: readonly string[];
  /** Only present while a busy machine makes the cluster wait longer before it marks a node as NotReady. */
  readonly longerGracePeriods?: readonly LongerGracePeriod[];
}

export interface MemberReport {
  readonly name: string;
  readonly kind: MemberKind;
  readonly state: MemberState;
  readonly role?: 'leader' | 'follower' | 'learner' | undefined;
  readonly term?: number | undefined;
  readonly index?: number | undefined;
  readonly pid?: number | undefined;
  readonly container?: string | undefined;
  /** Only present while the member is cut off from the others. */
  readonly isCut?: true | undefined;
  /** Only present while the member, or a process on a node, keeps crashing. */
  readonly crashLoop?: CrashLoop | undefined;
  /** The path of the upstream binary, if the member runs that instead of kubelab's implementation. */
  readonly program?: string | undefined;
}

/** A node as the API reports it, with its pods. */
export interface NodeReport {
  readonly name: string;
  /** In a lab without kubelab's pod network, the state of the node's CNI plugin. */
  readonly note?: string | undefined;
  /** `Ready`, `NotReady` or `Unknown`, or `Ready,SchedulingDisabled` as kubectl prints it. */
  readonly status: string;
  readonly pods: readonly Pod[];
}

export interface LabView {
  readonly status: LabStatus;
  readonly nodes: readonly NodeReport[];
  /** The reason why there is no information about nodes. */
  readonly apiError?: string | undefined;
  /** The explanation of the failing watches. */
  readonly watchLines?: readonly string[];
}

type Role = Pick<MemberReport, 'role' | 'term' | 'index'>;

const STATUS_MS = 5000;
/** With a majority available, an election finishes within this time. */
const ELECTION_MS = 2000;
/** The error of a request that got no response starts with the server's URL. */
const UNREACHABLE = /^(grpcs?|https?):/;

/**
 * Gathers the lab's status from the driver, each etcd member and the API. Sources that do not respond are
 * left out.
 */
export async function gatherView(lab: OpenLab, check = checkWatches): Promise<LabView> {
  const disk = fullDisk(lab).catch(errorMessage);
  const expiry = await expiryProblem(lab).catch(errorMessage);
  const problems = expiry === undefined ? [] : [expiry];
  const asked = storeRoles(lab, problems);
  const running = lab.driver.status(lab);
  const [states, stores, api, checked] = await Promise.all([
    running,
    asked,
    readApi(lab, asked),
    check(lab, running),
  ]);
  const diskProblem = await disk;
  if (diskProblem !== undefined) problems.push(diskProblem);

  // If the API is down, do not also report that each component cannot reach it.
  const failing = checked.failing.filter(({ error }) => api.error === undefined || !UNREACHABLE.test(error));
  const watches = { ...checked, failing };
  // The rules of `why` take a while to load.
  const watchLines =
    failing.length === 0 ? checked.unread : (await import('./watch-text.ts')).watchLines(watches, lab);

  const ready = new Set(api.nodes.flatMap(({ name, status }) => (status.startsWith('Ready') ? name : [])));
  const loops = await crashLoops(lab, states, ready);
  const members = describeLab(lab.plan).members.map(({ name, kind, program }): MemberReport => {
    const { state, pid, container, isCut } = states.get(name) ?? { state: 'down' };
    const role = state === 'running' ? (stores.get(name) ?? api.roles.get(name)) : undefined;
    const crashLoop = loops.get(name);
    // Only etcd reports its own role. Any other member without the Lease would count as a follower.
    const hasRole = crashLoop === undefined || stores.has(name) || role?.role === 'leader';
    const shown = { ...(hasRole && role), ...(crashLoop && { crashLoop }) };
    return { name, kind, state, ...shown, pid, container, isCut: isCut || undefined, program };
  });
  return {
    status: {
      name: lab.plan.name,
      driver: lab.plan.driver,
      members,
      ...(problems.length > 0 && { problems: problems.toSorted() }),
      ...(api.gracePeriods.length > 0 && { longerGracePeriods: api.gracePeriods }),
      ...watchFields(watches),
    },
    nodes: api.nodes,
    apiError: api.error,
    watchLines,
  };
}

/** Asks each etcd member for its role, and adds the errors that it reports to `problems`. */
async function storeRoles(lab: OpenLab, problems: string[]): Promise<Map<string, Role>> {
  const statuses = await etcdStatuses(lab, STATUS_MS);
  const full = explainFullEtcd(lab, statuses);
  if (full !== undefined) problems.push(asParagraph(full));

  const roles = new Map<string, Role>();
  for (const [name, status] of statuses) {
    const errors = (status.errors ?? []).filter((error) => !error.includes(NO_SPACE_ALARM));
    problems.push(...errors.map((error) => `${name}: ${error.trim()}`));
    const leads = status.leader === status.header.member_id;
    const role = status.isLearner === true ? 'learner' : leads ? 'leader' : 'follower';
    roles.set(name, { role, term: Number(status.raftTerm ?? 0), index: Number(status.raftIndex ?? 0) });
  }
  return roles;
}

async function readApi(lab: OpenLab, stores: Promise<ReadonlyMap<string, Role>>) {
  using client = await adminClient(lab);
  try {
    const lists = Promise.all([
      client.list(Node),
      client.list(Pod),
      client.list(Lease, { namespace: 'kube-system' }),
    ]);
    const [nodes, pods, leases] = await Promise.race([lists, failWithoutLeader(stores).then(() => lists)]);
    const holders = new Set([
      ...leases.items.map((lease) => lease.spec.holderIdentity),
      ...(await upstreamLeaders(lab)),
    ]);
    const elected = [...membersOf(lab.plan, 'scheduler'), ...membersOf(lab.plan, 'controller-manager')];
    const roles = elected.map((member): [string, Role] => [
      member.name,
      {
        role:
          holders.has(member.name) || describeMember(lab.plan, member).leadsUnelected ? 'leader' : 'follower',
      },
    ]);
    const podsOn = Map.groupBy(pods.items, (pod) => pod.spec.nodeName);
    const reports = nodes.items.map((node) =>
      reportNode(lab.plan, node, podsOn.get(node.metadata.name) ?? []),
    );
    return { roles: new Map(roles), nodes: reports, gracePeriods: longerGracePeriods(leases.items) };
  } catch (error) {
    return { roles: new Map<string, Role>(), nodes: [], gracePeriods: [], error: errorMessage(error) };
  }
}

/** Fails early if etcd has no leader, because API requests would take ten seconds to time out. */
async function failWithoutLeader(stores: Promise<ReadonlyMap<string, Role>>): Promise<void> {
  await delay(ELECTION_MS, undefined, { ref: false });
  const roles = [...(await stores).values()];
  // Do not fail if no etcd member responded, because that does not prove that there is no leader.
  if (roles.length === 0 || roles.some(({ role }) => role === 'leader')) return;
  throw new Error('etcd has no leader');
}

function reportNode(plan: LabPlan, node: Node, pods: readonly Pod[]): NodeReport {
  const ready = getCondition(node.status?.conditions, 'Ready')?.status;
  const word = ready === 'True' ? 'Ready' : ready === 'False' ? 'NotReady' : 'Unknown';
  return {
    name: node.metadata.name,
    status: node.spec.unschedulable === true ? `${word},SchedulingDisabled` : word,
    note: cniNote(plan, node),
    pods: pods.filter((pod) => !isMemberPod(pod)),
  };
}

function cniNote(plan: LabPlan, node: Node): string | undefined {
  if (lacksCniPlugin(node.status?.conditions)) return 'no CNI plugin is installed';
  const [plugin] = cniPluginsOf(node);
  // In a kind cluster, only kindnet's pods enforce policies for kubelab, and a cluster with another plugin
  // has none.
  const enforcer = otherEnforcerOf(node) ?? (hasKindObjects(plan) ? undefined : 'kubelab');
  const policies =
    enforcer === undefined ? 'NetworkPolicies are not enforced' : `${enforcer} enforces NetworkPolicies`;
  return plugin && `CNI plugin ${plugin}; ${policies}`;
}
