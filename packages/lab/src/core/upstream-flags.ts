import { describeLab } from './description.ts';
import type { LabPlan } from './plan.ts';
import { flagName, type Part } from './upstream.ts';

/** Flags that upstream's programs do not have, or interpret differently. */
const ONLY_OURS: ReadonlySet<string> = new Set([
  'grpc-port',
  'member-logs-endpoint',
  'built-in-metrics-api',
  'leader-elect-identity',
  // `upstreamFlags` always adds this flag to upstream's controller manager.
  'use-service-account-credentials',
  // Upstream's programs accept only one address in `--master`. Without the flag, they use the load balancer's
  // address from the kubeconfig.
  'master',
  // The controllers that use the following flags run in a separate kubelab process, `addons-1`.
  'cluster-dns-ip',
  'cluster-dns-deployment',
  'cluster-domain',
  'load-balancer-range',
  'load-balancer-hostname',
  'default-storage-provisioner',
  'built-in-provisioner',
  'gateway-api',
]);

/**
 * Derives the flags of an upstream program from those of the kubelab component that it replaces. The added
 * flags turn on what kubelab does by default and what kubeadm configures. Addresses do not change (UP-1).
 * Pure.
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
      // The API server does not run on a node and cannot reach ClusterIPs, so it calls webhooks at their pod
      // IPs.
      '--enable-aggregator-routing=true',
      // Without this flag, open watches delay the shutdown by a minute.
      '--shutdown-watch-termination-grace-period=1s',
      // Without a member network, the API server has a loopback address, which is not valid in the Endpoints
      // of the `kubernetes` Service. Turn off the endpoint reconciler in that case.
      ...(describeLab(plan).hasMemberNetwork ? [] : ['--endpoint-reconciler-type=none']),
    ],
    scheduler: delegating,
    'controller-manager': [
      ...delegating,
      '--controllers=*,bootstrapsigner,tokencleaner',
      '--use-service-account-credentials=true',
      // Each controller needs its own account and token. At the default of 20 requests per second, creating
      // them delays all controllers by four seconds.
      '--kube-api-qps=500',
      '--kube-api-burst=500',
      '--allocate-node-cidrs=true',
      // kube-controller-manager creates this folder if it is missing. Override the default path, which is in
      // a system folder on the host.
      `--flex-volume-plugin-dir=${data}/volume-plugins`,
    ],
  };
  return [...ours.filter((word) => !ONLY_OURS.has(flagName(word))), ...added[part]];
}
