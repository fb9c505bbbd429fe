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

/** In the order of creation: a workload comes after its ServiceAccount. */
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
  // Users may edit the Corefile, so exports include it.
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

/** Scripts edit the Corefile with `sed`, so it has the lines and the indentation that they expect from kubeadm. */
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

/** A kind configuration gives all nodes the same flags for kube-proxy. */
function proxyAddresses(plan: LabPlan) {
  const args = membersOf(plan, 'node')[0]?.node?.kubeProxyArgs ?? {};
  return {
    health: args['healthz-bind-address'] ?? '0.0.0.0:10256',
    metrics: args['metrics-bind-address'] ?? '127.0.0.1:10249',
  };
}

/** An empty mode means the default, which depends on the node's kernel. */
function kubeProxyConfig(plan: LabPlan): string {
  const { clusterCidr, proxyMode = '""', ipvsScheduler = '""' } = plan;
  const { health, metrics } = proxyAddresses(plan);
  // In YAML, an IPv6 address in brackets would start a list.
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

/** Calico finds `podSubnet` with a regular expression, so this has to be block YAML without quotes. */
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
