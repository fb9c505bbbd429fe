import type { PkiPlan } from '@kubelab/pki';
import { memberAddresses } from '../core/ip-family.ts';
import { apiAddress, balancerOf, inside, type LabPlan, membersOf, nthAddress } from '../core/plan.ts';
import { isUpstream } from '../core/upstream.ts';

/** The part of a lab's plan that its certificates depend on. */
export function labPkiPlan(plan: LabPlan): PkiPlan {
  const balancer = balancerOf(plan);
  return {
    lab: plan.name,
    areNodesHollow: plan.driver === 'hollow',
    members: plan.members.map((member) => ({
      name: member.name,
      kind: member.kind,
      ...(isUpstream(plan, member.kind) ? { isUpstream: true } : {}),
      addresses: [
        ...memberAddresses(plan, member),
        ...(member.kind === 'apiserver' ? (plan.listen?.names ?? []) : []),
        // etcd wants a peer's certificate to name the address that it connects from. Within one machine that is the address it connects to.
        ...(member.kind === 'etcd' && isUpstream(plan, 'etcd')
          ? membersOf(plan, 'etcd').flatMap(({ address }) => address ?? [])
          : []),
      ],
    })),
    publicServer: `https://${apiAddress(plan)}`,
    internalServer: `https://${inside(balancer, 'rest')}`,
    apiServiceIp: nthAddress(plan.serviceCidr, 1),
    clusterDomain: plan.clusterDomain,
    tokenKey: plan.light === true ? 'ec' : 'rsa',
  };
}
