/**
 * kind's workloads in `kube-system`. The ordinary controllers, the scheduler and the kubelets manage their pods. On a real node, each of
 * these pods only runs a placeholder container. The node runs kubelab's built-in component in its place, and the pod's readiness probe
 * checks that component. Pure.
 */
import {
  BUILT_IN_CONTAINER,
  type DaemonSet,
  type Deployment,
  type NewObject,
  type PodSpec,
  type Probe,
} from '@kubelab/api';

export const NAMESPACE = 'kube-system';
export const DNS_LABELS = { 'k8s-app': 'kube-dns' };
/** API servers put this label on the default objects that every cluster has. Exports skip these objects. */
export const BOOTSTRAPPED = { 'kubernetes.io/bootstrapping': 'true' };

const CONTROL_PLANE = 'node-role.kubernetes.io/control-plane';
type Labels = Readonly<Record<string, string>>;

export function corednsDeployment(hasPodNetwork: boolean): NewObject<Deployment> {
  const onControlPlane = { matchExpressions: [{ key: CONTROL_PLANE, operator: 'Exists' }] };
  const spec = podSpec('coredns', 'coredns', { scheme: 'HTTPS', port: 9153, path: '/readyz' });
  return {
    metadata: { namespace: NAMESPACE, name: 'coredns', labels: { ...DNS_LABELS, ...BOOTSTRAPPED } },
    spec: {
      replicas: 2,
      selector: { matchLabels: DNS_LABELS },
      strategy: { type: 'RollingUpdate', rollingUpdate: { maxUnavailable: 1 } },
      template: template(DNS_LABELS, {
        ...spec,
        // Use the host network, because the DNS server listens on the node's address. Hollow nodes are the exception: their address is a
        // loopback address, which cannot be a Service endpoint.
        hostNetwork: hasPodNetwork,
        dnsPolicy: 'Default',
        priorityClassName: 'system-cluster-critical',
        tolerations: [
          { key: 'CriticalAddonsOnly', operator: 'Exists' },
          { key: CONTROL_PLANE, effect: 'NoSchedule' },
        ],
        // Prefer control-plane nodes. In kind, CoreDNS runs there because it starts before the workers join, so tests written for kind
        // expect DNS to survive the loss of a worker.
        affinity: {
          nodeAffinity: {
            preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, preference: onControlPlane }],
          },
        },
      }),
    },
  };
}

/** Returns the kube-proxy DaemonSet. `healthAddress` is kube-proxy's `--healthz-bind-address`. */
export function kubeProxyDaemonSet(healthAddress: string): NewObject<DaemonSet> {
  const labels = { 'k8s-app': 'kube-proxy' };
  const [, host = '', port] = /^\[?(.*?)\]?:(\d+)$/.exec(healthAddress) ?? [];
  const httpGet = { host: /^[0.:]*$/.test(host) ? undefined : host, port: Number(port), path: '/healthz' };
  return daemonSet(labels, labels, podSpec('kube-proxy', 'kube-proxy', httpGet));
}

export function kindnetDaemonSet(): NewObject<DaemonSet> {
  const spec = podSpec('kindnet', 'kindnet-cni', { scheme: 'HTTPS', port: 10_247, path: '/readyz' });
  return daemonSet({ tier: 'node', app: 'kindnet', 'k8s-app': 'kindnet' }, { app: 'kindnet' }, spec);
}

function daemonSet(labels: Labels, matchLabels: Labels, spec: PodSpec): NewObject<DaemonSet> {
  return {
    metadata: { namespace: NAMESPACE, name: spec.serviceAccountName, labels: { ...labels, ...BOOTSTRAPPED } },
    spec: {
      selector: { matchLabels },
      template: template(labels, {
        ...spec,
        hostNetwork: true,
        priorityClassName: 'system-node-critical',
        tolerations: [{ operator: 'Exists' }],
      }),
    },
  };
}

function template(labels: Labels, spec: PodSpec) {
  return {
    metadata: { labels, annotations: { [BUILT_IN_CONTAINER]: spec.containers[0]?.name ?? '' } },
    spec,
  };
}

function podSpec(name: string, container: string, httpGet: Probe['httpGet']): PodSpec {
  return {
    serviceAccountName: name,
    automountServiceAccountToken: false,
    nodeSelector: { 'kubernetes.io/os': 'linux' },
    containers: [
      {
        name: container,
        // The `.invalid` top-level domain is reserved, so no real registry can have this host name.
        image: `kubelab.invalid/${name}:built-in`,
        // `command` and `args` must exist, because scripts append flags to them with JSON patches.
        command: [name],
        args: ['--v=0'],
        // The timeout is long, so that a busy node does not lose its DNS endpoint. The probe still fails at once if the port is closed.
        readinessProbe: { httpGet, periodSeconds: 1, timeoutSeconds: 10, failureThreshold: 1 },
      },
    ],
  };
}
