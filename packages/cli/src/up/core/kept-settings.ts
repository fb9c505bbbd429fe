/** Checks the settings of networks and nodes that an existing lab cannot change. Pure. */
import { UsageError } from '@kubelab/component-base';
import {
  hostCount,
  type KubeletArgs,
  type LabPlan,
  type LabRequest,
  listNames,
  type MemberPlan,
  membersOf,
  NODE_LISTS,
  type NodeSettings,
  requestedNode,
  workerCount,
} from '@kubelab/lab/plan';
import { requireNone } from '../../core/notices.ts';
import { counted, nameFlag } from '../../core/text.ts';
import { UNCHANGEABLE_HINT } from '../../core/up-errors.ts';
import { isSameValue } from './same-value.ts';

type Wanted = Omit<LabRequest, 'driver'>;

/**
 * Throws a usage error for the differences between the request and the lab that `up` cannot apply.
 * `forNewNodes` are the kubelet flags from the command line, which are meant only for added nodes.
 */
export function requireApplicable(request: Wanted, plan: LabPlan, forNewNodes: KubeletArgs): void {
  const [workers, apiservers] = [workerCount(plan), membersOf(plan, 'apiserver').length];
  const hosts = hostCount(request, plan);
  if (request.nodes < workers)
    throw new UsageError(
      `lab "${plan.name}" has ${counted(workers, hosts > 0 ? 'worker node' : 'node')}, and "up" does not remove nodes`,
      `ask for all of them, or first run "kubelab remove NODE${nameFlag(plan)}"`,
    );

  const addsNodes = request.nodes > workers;
  // The same command may be repeated, so the flags also count as applied if the last added node has them.
  const newest = membersOf(plan, 'node').at(-1)?.node?.kubeletExtraArgs;
  const { podSubnet, serviceSubnet, dnsDomain } = request.network ?? {};
  const ofLab = differences([
    ['podSubnet', podSubnet, plan.clusterCidr],
    ['serviceSubnet', serviceSubnet, plan.serviceCidr],
    ['dnsDomain', dnsDomain, plan.clusterDomain],
  ]).map((setting) => `${setting} applies only to a new lab`);
  if (request.apiservers < apiservers)
    ofLab.push(`lab "${plan.name}" has ${apiservers} API servers, which cannot be removed`);

  const ofNewNodes = differences([
    ['nodePrefix', request.nodePrefix, plan.nodePrefix],
    ...flagRows('the kubelet', forNewNodes, newest),
  ]).map((setting) => `${setting} applies only to new nodes, and none is added`);

  const forAll = Object.entries(request.kubeletExtraArgs ?? {}).filter(([flag]) => !(flag in forNewNodes));
  const ofNodes = describeNodes(request, plan, (member, given, isListed) => {
    const isWorker = member.index > hosts;
    const kubeletExtraArgs = {
      ...((isListed || isWorker) && Object.fromEntries(forAll)),
      ...given.kubeletExtraArgs,
    };
    const movesControlPlane =
      hosts > 0 && isWorker && given.role === 'control-plane' && member.node?.role !== given.role;
    return [
      ...fixedSettings({ ...given, kubeletExtraArgs }, member, plan),
      ...(movesControlPlane ? ['the control plane cannot move to a worker'] : []),
    ];
  });
  requireNone([...ofLab, ...(addsNodes ? [] : ofNewNodes), ...ofNodes], UNCHANGEABLE_HINT);
}

/** Returns a notice for each list that a node keeps, because its entry does not have the key. */
export function keptLists(request: Wanted, plan: LabPlan): string[] {
  return describeNodes(request, plan, ({ node = {} }, given, isListed) =>
    NODE_LISTS.filter(
      (key) => isListed && given[key] === undefined && Object.keys(node[key] ?? {}).length > 0,
    ).map(
      (key) =>
        `the existing ${key} are kept; to remove them, set "${key}: ${key === 'labels' ? '{}' : '[]'}"`,
    ),
  );
}

/** Calls `describe` for each existing node, and joins the nodes that get the same text. */
function describeNodes(
  request: Wanted,
  plan: LabPlan,
  describe: (member: MemberPlan, given: NodeSettings, isListed: boolean) => string[],
): string[] {
  const hosts = hostCount(request, plan);
  const texts = membersOf(plan, 'node').flatMap((member) => {
    const given = requestedNode(request, hosts, member.index);
    // A control-plane node that the file does not list has kubelab's settings, and not the user's.
    const isListed = member.index > hosts ? given !== undefined : Object.keys(given ?? {}).length > 0;
    return describe(member, given ?? {}, isListed).map((text) => ({ text, name: member.name }));
  });
  return [...Map.groupBy(texts, ({ text }) => text)].map(
    ([text, nodes]) => `${listNames(nodes.map(({ name }) => name))}: ${text}`,
  );
}

type Row = readonly [setting: string, wanted: string | undefined, kept: string | undefined];

function differences(rows: readonly Row[]): string[] {
  return rows
    .filter(([, wanted, kept]) => wanted !== undefined && !isSameValue(wanted, kept))
    .map(([setting, wanted]) => `${setting} "${wanted}"`);
}

function flagRows(whose: string, wanted: KubeletArgs = {}, kept: KubeletArgs = {}): Row[] {
  return Object.entries(wanted).map(([flag, value]) => [`${whose} flag ${flag}`, value, kept[flag]]);
}

function fixedSettings(given: NodeSettings, { name, node = {} }: MemberPlan, plan: LabPlan): string[] {
  return differences([
    ['name', given.name, name],
    ['cpu', given.cpu, node.cpu ?? plan.nodeCpu],
    ['memory', given.memory, node.memory ?? plan.nodeMemory],
    ...flagRows('the kubelet', given.kubeletExtraArgs, node.kubeletExtraArgs),
    ...flagRows('the kube-proxy', given.kubeProxyArgs, node.kubeProxyArgs),
  ]).map((setting) => `${setting} applies only to new nodes`);
}
