/** The objects that kind and kubeadm create in a new cluster, with the values of this lab. Pure. */
import {
  ClusterRoleBinding,
  ConfigMap,
  DaemonSet,
  Deployment,
  type KubeObject,
  type NewObject,
  type ResourceType,
  Service,
  ServiceAccount,
  StorageClass,
} from '@kubelab/api';
import { DNS_PORTS, DNS_SCRAPE_ANNOTATIONS, defaultCorefile } from '@kubelab/api/cluster-dns';
import { MANIFESTS } from '@kubelab/api/node-data';
import { KUBERNETES_VERSION } from '@kubelab/component-base';
import { splitList } from '@kubelab/component-base/ip';
import {
  balancerOf,
  describeLab,
  flagList,
  hasKindObjects,
  inside,
  type KindWorkload,
  kubeadmServer,
  kubeProxyOptionsOf,
  type LabPlan,
  membersOf,
  runsInPods,
} from '@kubelab/lab/plan';
import { kubeadmRoles } from './kubeadm-roles.ts';
import {
  BOOTSTRAPPED,
  coredns,
  DNS_LABELS,
  kubeProxy,
  NAMESPACE,
  PROXY_FOLDER,
} from './kubeadm-workloads.ts';
import { builtInCoredns, builtInKubeProxy, kindnetDaemonSet, ON_CONTROL_PLANE } from './workloads.ts';

const RBAC = 'rbac.authorization.k8s.io';
/** The annotation that records which options of `up` kube-proxy's ConfigMap was written with. */
const PROXY_OPTIONS = 'kubelab.dev/up-options';
const proxyOptionsText = (plan: LabPlan) => JSON.stringify(kubeProxyOptionsOf(plan));

export interface AddonObject {
  readonly type: ResourceType;
  readonly object: NewObject<KubeObject>;
}

export function typed<T extends KubeObject>(type: ResourceType<T>, object: NewObject<T>): AddonObject {
  return { type, object };
}

/**
 * Returns the objects in the order in which to create them: each ServiceAccount comes before the workload
 * that uses it.
 */
export function addonObjects(plan: LabPlan): AddonObject[] {
  const addon = (name: KindWorkload, ...objects: AddonObject[]) =>
    (plan.kindAddons ?? plan.addonPods ?? []).some((each) => each === name)
      ? [typed(ServiceAccount, { metadata: metadata(name) }), ...objects]
      : [];
  return [
    ...addon('kube-proxy', ...proxyObjects(plan)),
    ...addon('kindnet', typed(DaemonSet, kindnetDaemonSet())),
    ...addon(
      'coredns',
      configMap('coredns', { Corefile: defaultCorefile(plan.clusterDomain) }),
      typed(Service, dnsService(plan)),
      ...dnsWorkload(plan),
    ),
    configMap('kubeadm-config', { ClusterConfiguration: clusterConfiguration(plan) }),
    configMap('kubelet-config', { kubelet: kubeletConfiguration(plan) }),
    ...(describeLab(plan).hasKubeadmConventions ? kubeadmRoles() : []),
    ...(hasKindObjects(plan) ? [standardClass()] : []),
  ];
}

function proxyObjects(plan: LabPlan): AddonObject[] {
  if (!runsInPods(plan, 'kube-proxy'))
    return [
      configMap('kube-proxy', { 'config.conf': kubeProxyConfig(plan) }),
      typed(DaemonSet, builtInKubeProxy(proxyAddresses(plan).health)),
    ];
  // These two addresses are in the ConfigMap.
  const { 'healthz-bind-address': _, 'metrics-bind-address': __, ...others } = proxyArgs(plan);
  return [
    binding('kubeadm:node-proxier', 'system:node-proxier', 'kube-proxy'),
    // kubelab's kube-proxy also reports its rules to traces, and checks who may read its metrics.
    binding('kubelab:node-trace-reporter', 'kubelab:trace-reporter', 'kube-proxy'),
    binding('kubelab:node-proxier-auth', 'system:auth-delegator', 'kube-proxy'),
    typed(ConfigMap, {
      metadata: { ...metadata('kube-proxy'), annotations: { [PROXY_OPTIONS]: proxyOptionsText(plan) } },
      data: { 'config.conf': kubeProxyConfig(plan), 'kubeconfig.conf': kubeProxyKubeconfig(plan) },
    }),
    typed(DaemonSet, kubeProxy(flagList(others))),
  ];
}

function dnsWorkload(plan: LabPlan): AddonObject[] {
  const { hasPodNetwork, usesHostPrograms } = describeLab(plan);
  if (!runsInPods(plan, 'coredns')) return [typed(Deployment, builtInCoredns(hasPodNetwork))];
  return [typed(Deployment, coredns(usesHostPrograms, hasKindObjects(plan) ? ON_CONTROL_PLANE : undefined))];
}

function binding(name: string, role: string, account: string): AddonObject {
  return typed(ClusterRoleBinding, {
    metadata: { name, labels: BOOTSTRAPPED },
    roleRef: { apiGroup: RBAC, kind: 'ClusterRole', name: role },
    subjects: [{ kind: 'ServiceAccount', namespace: NAMESPACE, name: account }],
  });
}

function standardClass(): AddonObject {
  return typed(StorageClass, {
    metadata: {
      name: 'standard',
      labels: BOOTSTRAPPED,
      annotations: { 'storageclass.kubernetes.io/is-default-class': 'true' },
    },
    // kubelab's built-in provisioner handles this provisioner name.
    provisioner: 'rancher.io/local-path',
    reclaimPolicy: 'Delete',
    volumeBindingMode: 'WaitForFirstConsumer',
  });
}

function metadata(name: string) {
  return { namespace: NAMESPACE, name, labels: BOOTSTRAPPED };
}

function configMap(name: string, data: Record<string, string>): AddonObject {
  // Omit the `BOOTSTRAPPED` label from the CoreDNS ConfigMap. Exports skip objects with that label, and they
  // must include the Corefile because users may edit it.
  const own = name === 'coredns' ? { namespace: NAMESPACE, name } : metadata(name);
  return typed(ConfigMap, { metadata: own, data });
}

function dnsService(plan: LabPlan): NewObject<Service> {
  const labels = { ...DNS_LABELS, 'kubernetes.io/cluster-service': 'true', 'kubernetes.io/name': 'CoreDNS' };
  return {
    metadata: { namespace: NAMESPACE, name: 'kube-dns', labels, annotations: DNS_SCRAPE_ANNOTATIONS },
    spec: {
      clusterIP: splitList(plan.dnsIp)[0],
      selector: DNS_LABELS,
      ports: [...DNS_PORTS],
    },
  };
}

/**
 * Returns the user's flags for kube-proxy. They are read from the first node, because a kind configuration
 * sets the same on all nodes.
 */
function proxyArgs(plan: LabPlan): Readonly<Record<string, string>> {
  return membersOf(plan, 'node')[0]?.node?.kubeProxyArgs ?? {};
}

function proxyAddresses(plan: LabPlan) {
  const args = proxyArgs(plan);
  return {
    health: args['healthz-bind-address'] ?? '0.0.0.0:10256',
    metrics: args['metrics-bind-address'] ?? '127.0.0.1:10249',
  };
}

/**
 * Returns the KubeProxyConfiguration as YAML. An empty `mode` selects the default, which depends on the
 * node's kernel.
 */
function kubeProxyConfig(plan: LabPlan): string {
  const { clusterCidr, proxyMode = '""', ipvsScheduler = '""' } = plan;
  const { health, metrics } = proxyAddresses(plan);
  // Quote a bracketed IPv6 address, because YAML would parse it as a list.
  const quoted = (address: string) => (address.startsWith('[') ? `'${address}'` : address);
  const isRead = runsInPods(plan, 'kube-proxy');
  // Scripts for MetalLB edit `strictARP`. It is left out of a file that kube-proxy reads, which would warn
  // that it ignores the field.
  const strictArp = isRead ? '' : '\n  strictARP: false';
  const forPods = `clientConnection:
  kubeconfig: ${PROXY_FOLDER}/kubeconfig.conf
conntrack:
  tcpCloseWaitTimeout: 1h0m0s
  tcpEstablishedTimeout: 24h0m0s
`;
  return `apiVersion: kubeproxy.config.k8s.io/v1alpha1
kind: KubeProxyConfiguration
${isRead ? forPods : ''}clusterCIDR: ${clusterCidr}
healthzBindAddress: ${quoted(health)}
ipvs:
  scheduler: ${ipvsScheduler}${strictArp}
metricsBindAddress: ${quoted(metrics)}
mode: ${proxyMode}
`;
}

/**
 * Returns the patch that writes changed options of `up` to kube-proxy's ConfigMap, and keeps the user's other
 * edits. Returns undefined if the options have not changed.
 */
export function proxyOptionsPatch(plan: LabPlan, { metadata, data }: ConfigMap): object | undefined {
  const written = metadata.annotations?.[PROXY_OPTIONS] ?? '{}';
  if (written === proxyOptionsText(plan)) return undefined;
  const config = data?.['config.conf']
    ?.replace(/^mode:.*/m, `mode: ${plan.proxyMode ?? '""'}`)
    .replace(/^( +scheduler:).*/m, `$1 ${plan.ipvsScheduler ?? '""'}`);
  return {
    metadata: { annotations: { [PROXY_OPTIONS]: proxyOptionsText(plan) } },
    data: { 'config.conf': config },
  };
}

function kubeProxyKubeconfig(plan: LabPlan): string {
  const account = '/var/run/secrets/kubernetes.io/serviceaccount';
  return `apiVersion: v1
kind: Config
clusters:
- name: default
  cluster:
    certificate-authority: ${account}/ca.crt
    server: ${kubeadmServer(plan)}
contexts:
- name: default
  context:
    cluster: default
    user: default
current-context: default
users:
- name: default
  user:
    tokenFile: ${account}/token
`;
}

/** Returns the settings that all kubelets share. As with kubeadm, running kubelets do not read them. */
function kubeletConfiguration({ dnsIp, clusterDomain }: LabPlan): string {
  return `apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
cgroupDriver: cgroupfs
clusterDNS:
- ${splitList(dnsIp)[0]}
clusterDomain: ${clusterDomain}
staticPodPath: ${MANIFESTS}
`;
}

/**
 * Returns kubeadm's ClusterConfiguration. It must be block-style YAML without quotes, because Calico extracts
 * `podSubnet` with a regular expression.
 */
function clusterConfiguration(plan: LabPlan): string {
  return `apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
clusterName: ${JSON.stringify(plan.kindCluster ?? (hasKindObjects(plan) ? plan.name : 'kubernetes'))}
controlPlaneEndpoint: ${inside(balancerOf(plan), 'rest')}
kubernetesVersion: ${KUBERNETES_VERSION}
networking:
  dnsDomain: ${plan.clusterDomain}
  podSubnet: ${plan.clusterCidr}
  serviceSubnet: ${plan.serviceCidr}
`;
}
