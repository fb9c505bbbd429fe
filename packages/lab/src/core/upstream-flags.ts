import { describeLab } from './description.ts';
import type { LabPlan } from './plan.ts';
import { flagName, type Part } from './upstream.ts';

/** Flags of kubelab's members that upstream's programs do not have, or read otherwise. */
const ONLY_OURS: ReadonlySet<string> = new Set([
  'grpc-port',
  'member-logs-endpoint',
  'leader-elect-identity',
  // Upstream's always gets this flag, below.
  'use-service-account-credentials',
  // Upstream's takes one address, so it uses that of the kubeconfig, which is the balancer's.
  'master',
  // The member `addons-1` does this work.
  'cluster-dns-ip',
  'cluster-domain',
  'load-balancer-range',
  'gateway-api',
]);

/**
 * The flags of upstream's program, from those of the member whose place it takes. What is added is what kubelab's members do without
 * being asked, and what kubeadm asks for. The addresses stay: UP-1. Pure.
 */
export function upstreamFlags(
  plan: LabPlan,
  part: Part,
  ours: readonly string[],
  { config, data }: { readonly config: string; readonly data: string },
): string[] {
  const delegating = [
    `--authentication-kubeconfig=${config}/${part}.conf`,
    `--authorization-kubeconfig=${config}/${part}.conf`,
    `--client-ca-file=${config}/pki/ca.crt`,
    `--tls-cert-file=${config}/pki/server.crt`,
    `--tls-private-key-file=${config}/pki/server.key`,
  ];
  const added: Readonly<Record<Part, readonly string[]>> = {
    etcd: [],
    apiserver: [
      '--authorization-mode=Node,RBAC',
      '--enable-admission-plugins=NodeRestriction',
      '--enable-bootstrap-token-auth=true',
      '--allow-privileged=true',
      '--kubelet-preferred-address-types=InternalIP',
      '--requestheader-username-headers=X-Remote-User',
      '--requestheader-group-headers=X-Remote-Group',
      '--requestheader-extra-headers-prefix=X-Remote-Extra-',
      // The server is on no node, so it calls webhooks at their pods' addresses.
      '--enable-aggregator-routing=true',
      // Without this, open watches keep a server that was asked to stop running for a minute.
      '--shutdown-watch-termination-grace-period=1s',
      // Loopback addresses are not valid in the Endpoints of the Service `kubernetes`.
      ...(describeLab(plan).hasMemberNetwork ? [] : ['--endpoint-reconciler-type=none']),
    ],
    scheduler: delegating,
    'controller-manager': [
      ...delegating,
      '--controllers=*,bootstrapsigner,tokencleaner',
      '--use-service-account-credentials=true',
      '--allocate-node-cidrs=true',
      // The program creates this folder, by default among the machine's own.
      `--flex-volume-plugin-dir=${data}/volume-plugins`,
    ],
  };
  return [...ours.filter((word) => !ONLY_OURS.has(flagName(word))), ...added[part]];
}
