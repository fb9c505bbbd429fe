/** The objects that kind and kubeadm create in a new cluster, with the values of this lab. Pure. */
import {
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
import { KUBERNETES_VERSION } from '@kubelab/component-base';
import { splitList } from '@kubelab/component-base/ip';
import {
  balancerOf,
  describeLab,
  inside,
  type KindWorkload,
  type LabPlan,
  membersOf,
} from '@kubelab/lab/plan';
import {
  BOOTSTRAPPED,
  corednsDeployment,
  DNS_LABELS,
  kindnetDaemonSet,
  kubeProxyDaemonSet,
  NAMESPACE,
} from './kind-workloads.ts';

export interface KindObject {
  readonly type: ResourceType;
  readonly object: NewObject<KubeObject>;
}

function typed<T extends KubeObject>(type: ResourceType<T>, object: NewObject<T>): KindObject {
  return { type, object };
}

/** Returns the objects in the order in which to create them: each ServiceAccount comes before the workload that uses it. */
export function kindObjects(plan: LabPlan): KindObject[] {
  const { hasPodNetwork } = describeLab(plan);
  const addon = (name: KindWorkload, ...objects: KindObject[]) =>
    plan.kindAddons?.includes(name) === true
      ? [typed(ServiceAccount, { metadata: metadata(name) }), ...objects]
      : [];
  return [
    ...addon(
      'kube-proxy',
      configMap('kube-proxy', 'config.conf', kubeProxyConfig(plan)),
      typed(DaemonSet, kubeProxyDaemonSet(proxyAddresses(plan).health)),
    ),
    ...addon('kindnet', typed(DaemonSet, kindnetDaemonSet())),
    ...addon(
      'coredns',
      configMap('coredns', 'Corefile', corefile(plan)),
      typed(Service, dnsService(plan)),
      typed(Deployment, corednsDeployment(hasPodNetwork)),
    ),
    configMap('kubeadm-config', 'ClusterConfiguration', clusterConfiguration(plan)),
    typed(StorageClass, {
      metadata: {
        name: 'standard',
        labels: BOOTSTRAPPED,
        annotations: { 'storageclass.kubernetes.io/is-default-class': 'true' },
      },
      // kubelab's built-in provisioner handles this provisioner name.
      provisioner: 'rancher.io/local-path',
      reclaimPolicy: 'Delete',
      volumeBindingMode: 'WaitForFirstConsumer',
    }),
  ];
}

function metadata(name: string) {
  return { namespace: NAMESPACE, name, labels: BOOTSTRAPPED };
}

function configMap(name: string, key: string, text: string): KindObject {
  // Omit the `BOOTSTRAPPED` label from the CoreDNS ConfigMap. Exports skip objects with that label, and they must include the Corefile
  // because users may edit it.
  const own = name === 'coredns' ? { namespace: NAMESPACE, name } : metadata(name);
  return typed(ConfigMap, { metadata: own, data: { [key]: text } });
}

function dnsService({ dnsIp }: LabPlan): NewObject<Service> {
  const labels = { ...DNS_LABELS, 'kubernetes.io/cluster-service': 'true', 'kubernetes.io/name': 'CoreDNS' };
  return {
    metadata: { namespace: NAMESPACE, name: 'kube-dns', labels },
    spec: {
      clusterIP: splitList(dnsIp)[0],
      selector: DNS_LABELS,
      ports: [
        { name: 'dns', protocol: 'UDP', port: 53 },
        { name: 'dns-tcp', protocol: 'TCP', port: 53 },
      ],
    },
  };
}

/** Returns the Corefile with kubeadm's lines and indentation, because scripts that edit it with `sed` rely on them. */
function corefile({ clusterDomain }: LabPlan): string {
  return `.:53 {
    errors
    health {
       lameduck 5s
    }
    ready
    kubernetes ${clusterDomain} in-addr.arpa ip6.arpa {
       pods insecure
       fallthrough in-addr.arpa ip6.arpa
       ttl 30
    }
    prometheus :9153
    forward . /etc/resolv.conf {
       max_concurrent 1000
    }
    cache 30
    loop
    reload
    loadbalance
}
`;
}

/**
 * Returns kube-proxy's health and metrics addresses. They are read from the first node, because a kind configuration sets the same
 * kube-proxy flags on all nodes.
 */
function proxyAddresses(plan: LabPlan) {
  const args = membersOf(plan, 'node')[0]?.node?.kubeProxyArgs ?? {};
  return {
    health: args['healthz-bind-address'] ?? '0.0.0.0:10256',
    metrics: args['metrics-bind-address'] ?? '127.0.0.1:10249',
  };
}

/** Returns the KubeProxyConfiguration as YAML. An empty `mode` selects the default, which depends on the node's kernel. */
function kubeProxyConfig(plan: LabPlan): string {
  const { clusterCidr, proxyMode = '""', ipvsScheduler = '""' } = plan;
  const { health, metrics } = proxyAddresses(plan);
  // Quote a bracketed IPv6 address, because YAML would parse it as a list.
  const quoted = (address: string) => (address.startsWith('[') ? `'${address}'` : address);
  return `apiVersion: kubeproxy.config.k8s.io/v1alpha1
kind: KubeProxyConfiguration
clusterCIDR: ${clusterCidr}
healthzBindAddress: ${quoted(health)}
ipvs:
  scheduler: ${ipvsScheduler}
  strictARP: false
metricsBindAddress: ${quoted(metrics)}
mode: ${proxyMode}
`;
}

/**
 * Returns kubeadm's ClusterConfiguration. It must be block-style YAML without quotes, because Calico extracts `podSubnet` with a regular
 * expression.
 */
function clusterConfiguration(plan: LabPlan): string {
  return `apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
clusterName: ${JSON.stringify(plan.kindCluster ?? plan.name)}
controlPlaneEndpoint: ${inside(balancerOf(plan), 'rest')}
kubernetesVersion: ${KUBERNETES_VERSION}
networking:
  dnsDomain: ${plan.clusterDomain}
  podSubnet: ${plan.clusterCidr}
  serviceSubnet: ${plan.serviceCidr}
`;
}
