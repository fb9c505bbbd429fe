import type { PkiPlan } from '@kubelab/pki';
import { describeLab } from '../core/description.ts';
import { memberAddresses } from '../core/ip-family.ts';
import { apiAddress, balancerOf, inside, type LabPlan, membersOf, nthAddress } from '../core/plan.ts';

/** The part of a lab's plan that its certificates depend on. */
export function labPkiPlan(plan: LabPlan): PkiPlan {
  const balancer = balancerOf(plan);
  const { members, hasContainers, tokenKey } = describeLab(plan);
  return {
    lab: plan.name,
    areNodesHollow: !hasContainers,
    members: members.map((member) => ({
      name: member.name,
      kind: member.kind,
      ...(member.program === undefined ? {} : { isUpstream: true }),
      addresses: [
        ...memberAddresses(plan, member),
        ...(member.kind === 'apiserver' ? (plan.listen?.names ?? []) : []),
        // etcd wants a peer's certificate to name the address that it connects from. Within one machine that is the address it connects to.
        ...(member.kind === 'etcd' && member.program !== undefined
          ? membersOf(plan, 'etcd').flatMap(({ address }) => address ?? [])
          : []),
      ],
    })),
    publicServer: `https://${apiAddress(plan)}`,
    internalServer: `https://${inside(balancer, 'rest')}`,
    apiServiceIp: nthAddress(plan.serviceCidr, 1),
    clusterDomain: plan.clusterDomain,
    tokenKey,
  };
}
