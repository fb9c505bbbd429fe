import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { naming } from '@kubelab/component-base/errors';
import { pathExists } from '@kubelab/component-base/path-exists';
import type { PkiExpiry, PkiPlan } from '@kubelab/pki';
import { describeLab, requireCapability } from '../core/description.ts';
import { memberAddresses } from '../core/ip-family.ts';
import { apiAddress, balancerOf, inside, type LabPlan, membersOf, nthAddress } from '../core/plan.ts';
import type { DriverLab } from './folder.ts';

/**
 * Creates missing certificates and kubeconfigs, and renews certificates that expire soon. Returns true if it
 * renewed any: members that are running then need a restart.
 */
export async function ensurePki(lab: DriverLab, membersNowMs = Date.now()): Promise<boolean> {
  const { folder, plan } = lab;
  // A node that joined gets its certificates from the cluster.
  if (!describeLab(plan).hasControlPlane) return false;
  const { ensureLabPki, labPkiExpiry, RENEW_BEFORE_MS } = await import('@kubelab/pki');
  // Use the earlier of the two times, so that the certificates are already valid on both the host and the
  // lab's components.
  const nowMs = Math.min(membersNowMs, Date.now());
  // In the Compose lab, the `init` service normally creates the certificates. It does not run when kubelab
  // starts the members, so renew the certificates here, but only if they expire soon.
  if (!describeLab(plan).managesMembers) {
    const { leavesMs } = await labPkiExpiry(folder.path, labPkiPlan(plan));
    if (leavesMs - nowMs >= RENEW_BEFORE_MS) return false;
  }
  return ensureLabPki(folder.path, labPkiPlan(plan), nowMs);
}

/**
 * Creates missing certificates and kubeconfigs, and returns true if others are due for renewal. It renews
 * none, because running members would go on using the old ones until they expire, and nothing would show
 * that.
 */
export async function completePki({ folder, plan }: DriverLab, membersNowMs = Date.now()): Promise<boolean> {
  const { hasControlPlane, managesMembers } = describeLab(plan);
  if (!hasControlPlane) return false;

  const { completeLabPki, labPkiExpiry, RENEW_BEFORE_MS } = await import('@kubelab/pki');
  const nowMs = Math.min(membersNowMs, Date.now());
  // In the Compose lab, the `init` service creates the certificates.
  const { leavesMs } = await (managesMembers ? completeLabPki : labPkiExpiry)(
    folder.path,
    labPkiPlan(plan),
    nowMs,
  );
  return leavesMs - nowMs < RENEW_BEFORE_MS;
}

/**
 * Adds the addresses of a member's container, which has none until it starts, to the certificates of the API
 * server or the static pods in it. Returns true if any certificate has changed.
 */
export async function certifyAddresses(
  { folder, plan }: DriverLab,
  owner: string,
  addresses: readonly string[],
): Promise<boolean> {
  const whole = labPkiPlan(plan);
  const members = whole.members
    .filter(({ name, kind, host }) => host === owner || (name === owner && kind === 'apiserver'))
    .map((member) => ({ ...member, addresses: [...member.addresses, ...addresses] }));
  return (await import('@kubelab/pki')).addMissingAddresses(folder.path, { ...whole, members });
}

/**
 * Returns when the lab's certificates expire, or undefined for a joined node, whose kubelet renews its own
 * certificates.
 */
export async function pkiExpiry({ folder, plan }: DriverLab): Promise<PkiExpiry | undefined> {
  if (!describeLab(plan).hasControlPlane) return undefined;
  return (await import('@kubelab/pki')).labPkiExpiry(folder.path, labPkiPlan(plan));
}

/**
 * Returns the text of the administrator's kubeconfig. Use this instead of reading `folder.kubeconfig`, which
 * belongs to the user: kubectl saves it as YAML, and it may select another user or cluster, or be missing.
 */
export async function adminKubeconfig({ folder, plan }: DriverLab): Promise<string> {
  requireCapability(plan, 'hasControlPlane');
  const { adminKubeconfigText } = await import('@kubelab/pki/kubeconfig');
  const { ca, cert, key } = credentialsOf(join(folder.path, 'pki'), 'admin');
  const access = { lab: plan.name, context: plan.context, publicServer: `https://${apiAddress(plan)}` };
  return adminKubeconfigText(access, String(ca), { cert: String(cert), key: String(key) });
}

/** Returns a kubeconfig's text with the renewed certificate and key that the kubeconfig `fresh` has. */
export async function renewedKubeconfig(text: string, fresh: string): Promise<string> {
  return (await import('@kubelab/pki/kubeconfig')).withRenewedCredentials(text, fresh);
}

/** Reads the CA's certificate and a user's certificate and key from the lab's folder `pki`. */
export function credentialsOf(pki: string, user: string) {
  try {
    if (!pathExists(join(pki, `${user}.crt`)))
      throw new Error(`the lab has no certificate "${user}.crt": run "kubelab up" to create one`);
    const read = (file: string) => {
      const pem = readFileSync(join(pki, file));
      if (pem.includes('-----END ')) return pem;
      throw new Error(`${join(pki, file)} is damaged: run "kubelab start" to repair the lab's certificates`);
    };
    return { ca: read('ca.crt'), cert: read(`${user}.crt`), key: read(`${user}.key`) };
  } catch (error) {
    return naming(pki)(error);
  }
}

export function labPkiPlan(plan: LabPlan): PkiPlan {
  const balancer = balancerOf(plan);
  const { members, hasContainers, tokenKey } = describeLab(plan);
  return {
    lab: plan.name,
    context: plan.context,
    areNodesHollow: !hasContainers,
    members: members.map((member) => ({
      name: member.name,
      kind: member.kind,
      host: member.host,
      ...(member.program === undefined ? {} : { isUpstream: true }),
      addresses: [
        ...memberAddresses(plan, member),
        ...(member.kind === 'apiserver' ? (plan.listen?.names ?? []) : []),
        // List the addresses of all etcd members in each certificate. Upstream etcd requires a peer's
        // certificate to include the source address of the connection. When all members run on one machine,
        // the source address is that of the member being connected to.
        ...(member.kind === 'etcd' && member.program !== undefined
          ? membersOf(plan, 'etcd').flatMap(({ address }) => address ?? [])
          : []),
      ],
    })),
    publicServer: `https://${apiAddress(plan)}`,
    internalServer: `https://${inside(balancer, 'rest')}`,
    apiServiceIp: nthAddress(plan.serviceCidr, 1),
    clusterDomain: plan.clusterDomain,
    apiNames: plan.certSans,
    tokenKey,
    hasKubeadmAdmins: plan.layout === 'kubeadm' || plan.kindCluster !== undefined,
  };
}
