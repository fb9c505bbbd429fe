import { describeLab } from './description.ts';
import { type LabPlan, type MemberPlan, membersOf } from './plan.ts';
import { type Allocator, type LabRequest, planMember } from './planning.ts';

/** The same lab under another name and with free ports of this machine. Members keep their names and settings. Pure. */
export function relocatePlan(plan: LabPlan, name: string, allocate: Allocator): LabPlan {
  // A plan from a file does not choose programs of this machine, or a store outside the lab.
  const { insecurePort: _, nameOnMachine: __, upstream: ___, store: ____, ...kept } = plan;
  // `kubelab kind` must not delete a lab that it did not create.
  const { kindCluster: _cluster, ...own } = kept;
  const subnet = describeLab(plan).hasMemberNetwork ? allocate.subnet() : 0;
  const moved: LabPlan = { ...own, name, memberCidr: `10.89.${subnet}.0/24`, members: [] };
  const move = (before: MemberPlan): MemberPlan => {
    const { kind, index, host, process, node, published, formerRegistryPorts = [] } = before;
    const member = planMember(moved, kind, index, allocate);
    const former = [...formerRegistryPorts, published.registry ?? []]
      .flat()
      .filter((port) => port !== member.published.registry);
    return {
      ...member,
      ...(host === undefined ? {} : { host }),
      ...(process === undefined ? {} : { process }),
      ...(node === undefined ? {} : { name: node.name ?? member.name, node }),
      ...(former.length === 0 ? {} : { formerRegistryPorts: former }),
    };
  };
  return { ...moved, members: plan.members.map(move) };
}

/** The resources that the lab needs on this machine: the same number of ports as before, and ports of nodes that were chosen by number. */
export function requestOf(plan: LabPlan, name: string): LabRequest {
  const count = (kind: 'node' | 'etcd' | 'apiserver') => membersOf(plan, kind).length;
  return {
    ...plan,
    name,
    insecurePort: undefined,
    nodes: count('node'),
    etcd: count('etcd'),
    apiservers: count('apiserver'),
    nodeSettings: membersOf(plan, 'node').flatMap(({ node }) => (node === undefined ? [] : [node])),
  };
}
