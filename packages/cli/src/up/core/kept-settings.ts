/** Describes the settings of nodes that an existing lab keeps. Pure. */
import {
  hostCount,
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
import { counted } from '../../core/text.ts';

type Wanted = Omit<LabRequest, 'driver'>;

/** Returns a notice for each difference between the request and the lab's members that `up` does not apply. */
export function keptMembers(request: Wanted, plan: LabPlan): string[] {
  const [workers, apiservers] = [workerCount(plan), membersOf(plan, 'apiserver').length];
  const hosts = hostCount(request, plan);
  const ofLab = [
    request.nodes < workers &&
      `lab "${plan.name}" keeps its ${counted(workers, hosts > 0 ? 'worker node' : 'node')}: use "kubelab remove" to remove one`,
    request.apiservers < apiservers &&
      `lab "${plan.name}" keeps its ${apiservers} API servers, because they cannot be removed`,
    (request.nodePrefix ?? plan.nodePrefix) !== plan.nodePrefix &&
      `nodePrefix "${request.nodePrefix}" applies only to nodes that are added`,
  ];

  const notices = membersOf(plan, 'node').flatMap((member) => {
    const given = requestedNode(request, hosts, member.index);
    // A control-plane node that the file does not list has kubelab's settings, and not the user's.
    const isListed = member.index > hosts ? given !== undefined : Object.keys(given ?? {}).length > 0;
    const kubeletExtraArgs = {
      ...((isListed || member.index > hosts) && request.kubeletExtraArgs),
      ...given?.kubeletExtraArgs,
    };
    const isWorker = hosts > 0 && member.index > hosts;
    return [
      ...fixedSettings({ ...given, kubeletExtraArgs }, member, plan),
      ...(isListed ? unlistedSettings(given ?? {}, member) : []),
      ...(isWorker && given?.role === 'control-plane'
        ? ['the role is only a label, because the control plane cannot move']
        : []),
    ].map((text) => ({ text, name: member.name }));
  });
  const grouped = [...Map.groupBy(notices, ({ text }) => text)].map(
    ([text, nodes]) => `${listNames(nodes.map(({ name }) => name))}: ${text}`,
  );
  return [...ofLab.filter((notice) => notice !== false), ...grouped];
}

function fixedSettings(given: NodeSettings, { name, node = {} }: MemberPlan, plan: LabPlan): string[] {
  const flags = (key: 'kubeletExtraArgs' | 'kubeProxyArgs', whose: string) =>
    Object.entries(given[key] ?? {}).map(([flag, value]) => [
      `${whose} flag ${flag}`,
      value,
      node[key]?.[flag],
    ]);
  return [
    ['name', given.name, name],
    ['cpu', given.cpu, node.cpu ?? plan.nodeCpu],
    ['memory', given.memory, node.memory ?? plan.nodeMemory],
    ...flags('kubeletExtraArgs', 'the kubelet'),
    ...flags('kubeProxyArgs', 'the kube-proxy'),
  ]
    .filter(([, wanted, kept]) => wanted !== undefined && wanted !== kept)
    .map(([key, wanted]) => `${key} "${wanted}" is ignored, because it applies only to new nodes`);
}

function unlistedSettings(given: NodeSettings, { node = {} }: MemberPlan): string[] {
  return NODE_LISTS.filter((key) => given[key] === undefined && Object.keys(node[key] ?? {}).length > 0).map(
    (key) => `the existing ${key} are kept; to remove them, set "${key}: ${key === 'labels' ? '{}' : '[]'}"`,
  );
}
