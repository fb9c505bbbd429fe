/**
 * kubeadm's workloads in `kube-system`. Their containers run kubelab's programs with upstream's command
 * lines. Pure.
 */
import type { DaemonSet, Deployment, NewObject, PodSpec } from '@kubelab/api';
import { DNS_PORTS } from '@kubelab/api/cluster-dns';
import { CONTROL_PLANE_ROLE } from '@kubelab/api/node-roles';
import { ADDON_PROGRAMS, addonImage } from '@kubelab/lab/plan';

export const NAMESPACE = 'kube-system';
export const DNS_LABELS = { 'k8s-app': 'kube-dns' };
export const PROXY_LABELS = { 'k8s-app': 'kube-proxy' };
/** API servers put this label on the default objects that every cluster has. Exports skip these objects. */
export const BOOTSTRAPPED = { 'kubernetes.io/bootstrapping': 'true' };
export const PROXY_FOLDER = '/var/lib/kube-proxy';

type Labels = Readonly<Record<string, string>>;

const ON_DIFFERENT_NODES: PodSpec['affinity'] = {
  podAntiAffinity: {
    preferredDuringSchedulingIgnoredDuringExecution: [
      {
        weight: 100,
        podAffinityTerm: {
          labelSelector: { matchLabels: DNS_LABELS },
          topologyKey: 'kubernetes.io/hostname',
        },
      },
    ],
  },
};

export function coredns(usesHostPrograms: boolean, affinity = ON_DIFFERENT_NODES): NewObject<Deployment> {
  // The host's copy of kubelab may be readable only by its owner. It is mounted read-only.
  const add = ['NET_BIND_SERVICE', ...(usesHostPrograms ? ['DAC_OVERRIDE'] : [])];
  const probePorts = [
    { name: 'liveness-probe', port: 8080 },
    { name: 'readiness-probe', port: 8181 },
  ];
  const probe = (path: string, port: string) => ({ httpGet: { path, port }, timeoutSeconds: 5 });
  return corednsDeployment({
    serviceAccountName: 'coredns',
    affinity,
    containers: [
      {
        name: 'coredns',
        image: addonImage('coredns'),
        args: ['-conf', '/etc/coredns/Corefile'],
        ports: [...DNS_PORTS, ...probePorts].map(({ port, ...rest }) => ({
          ...rest,
          containerPort: port,
        })),
        resources: { requests: { cpu: '100m', memory: '70Mi' }, limits: { memory: '170Mi' } },
        livenessProbe: {
          ...probe('/health', 'liveness-probe'),
          initialDelaySeconds: 60,
          failureThreshold: 5,
        },
        // The period is shorter than kubeadm's ten seconds, because `up` waits for these pods.
        readinessProbe: { ...probe('/ready', 'readiness-probe'), periodSeconds: 2 },
        securityContext: {
          allowPrivilegeEscalation: false,
          readOnlyRootFilesystem: true,
          capabilities: { add, drop: ['ALL'] },
        },
        volumeMounts: [{ name: 'config-volume', mountPath: '/etc/coredns', readOnly: true }],
      },
    ],
    volumes: [
      {
        name: 'config-volume',
        configMap: { name: 'coredns', items: [{ key: 'Corefile', path: 'Corefile' }] },
      },
    ],
  });
}

export function kubeProxy(extraArgs: readonly string[]): NewObject<DaemonSet> {
  return daemonSet(PROXY_LABELS, PROXY_LABELS, {
    serviceAccountName: 'kube-proxy',
    containers: [
      {
        name: 'kube-proxy',
        image: addonImage('kube-proxy'),
        command: [
          ADDON_PROGRAMS['kube-proxy'].path,
          `--config=${PROXY_FOLDER}/config.conf`,
          '--hostname-override=$(NODE_NAME)',
          ...extraArgs,
        ],
        env: [{ name: 'NODE_NAME', valueFrom: { fieldRef: { fieldPath: 'spec.nodeName' } } }],
        securityContext: { privileged: true },
        volumeMounts: [
          { name: 'kube-proxy', mountPath: PROXY_FOLDER },
          { name: 'xtables-lock', mountPath: '/run/xtables.lock' },
          { name: 'lib-modules', mountPath: '/lib/modules', readOnly: true },
        ],
      },
    ],
    volumes: [
      { name: 'kube-proxy', configMap: { name: 'kube-proxy' } },
      { name: 'xtables-lock', hostPath: { path: '/run/xtables.lock', type: 'FileOrCreate' } },
      { name: 'lib-modules', hostPath: { path: '/lib/modules' } },
    ],
  });
}

export function corednsDeployment(spec: PodSpec, annotations?: Labels): NewObject<Deployment> {
  const tolerations = [
    { key: 'CriticalAddonsOnly', operator: 'Exists' },
    { key: CONTROL_PLANE_ROLE, effect: 'NoSchedule' },
  ];
  const placed = { ...spec, dnsPolicy: 'Default', priorityClassName: 'system-cluster-critical', tolerations };
  return {
    metadata: { namespace: NAMESPACE, name: 'coredns', labels: { ...DNS_LABELS, ...BOOTSTRAPPED } },
    spec: {
      replicas: 2,
      selector: { matchLabels: DNS_LABELS },
      strategy: { type: 'RollingUpdate', rollingUpdate: { maxUnavailable: 1 } },
      template: template(DNS_LABELS, placed, annotations),
    },
  };
}

/** Returns a DaemonSet that runs on the host network of every node. It is named after its service account. */
export function daemonSet(
  labels: Labels,
  matchLabels: Labels,
  spec: PodSpec,
  annotations?: Labels,
): NewObject<DaemonSet> {
  const placed = {
    ...spec,
    hostNetwork: true,
    priorityClassName: 'system-node-critical',
    tolerations: [{ operator: 'Exists' }],
  };
  return {
    metadata: { namespace: NAMESPACE, name: spec.serviceAccountName, labels: { ...labels, ...BOOTSTRAPPED } },
    spec: { selector: { matchLabels }, template: template(labels, placed, annotations) },
  };
}

function template(labels: Labels, spec: PodSpec, annotations: Labels | undefined) {
  return {
    metadata: { labels, annotations },
    spec: { ...spec, nodeSelector: { 'kubernetes.io/os': 'linux' } },
  };
}
