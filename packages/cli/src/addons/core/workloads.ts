/**
 * kind's workloads in `kube-system`. The ordinary controllers, the scheduler and the kubelets manage their
 * pods. On a real node, each of these pods only runs a placeholder container. The node runs kubelab's
 * built-in component in its place, and the pod's readiness probe checks that component. Pure.
 */
import {
  BUILT_IN_CONTAINER,
  type DaemonSet,
  type Deployment,
  type NewObject,
  type PodSpec,
  type Probe,
} from '@kubelab/api';
import { CONTROL_PLANE_ROLE } from '@kubelab/api/node-roles';
import { KUBEADM_REQUESTS } from '@kubelab/lab/plan';
import { corednsDeployment, daemonSet, PROXY_LABELS } from './kubeadm-workloads.ts';

/**
 * In kind, CoreDNS runs on a control-plane node because it starts before the workers join, so tests written
 * for kind expect DNS to survive the loss of a worker.
 */
export const ON_CONTROL_PLANE: PodSpec['affinity'] = {
  nodeAffinity: {
    preferredDuringSchedulingIgnoredDuringExecution: [
      { weight: 100, preference: { matchExpressions: [{ key: CONTROL_PLANE_ROLE, operator: 'Exists' }] } },
    ],
  },
};

const REQUESTS: typeof KUBEADM_REQUESTS = { ...KUBEADM_REQUESTS, kindnet: { cpu: '100m', memory: '50Mi' } };

export function builtInCoredns(hasPodNetwork: boolean): NewObject<Deployment> {
  const spec = podSpec('coredns', 'coredns', { scheme: 'HTTPS', port: 9153, path: '/readyz' });
  // Use the host network, because the DNS server listens on the node's address. Hollow nodes are the
  // exception: their address is a loopback address, which cannot be a Service endpoint.
  return corednsDeployment(
    { ...spec, hostNetwork: hasPodNetwork, affinity: ON_CONTROL_PLANE },
    builtIn('coredns'),
  );
}

/** Returns the kube-proxy DaemonSet. `healthAddress` is kube-proxy's `--healthz-bind-address`. */
export function builtInKubeProxy(healthAddress: string): NewObject<DaemonSet> {
  const [, host = '', port] = /^\[?(.*?)\]?:(\d+)$/.exec(healthAddress) ?? [];
  const httpGet = { host: /^[0.:]*$/.test(host) ? undefined : host, port: Number(port), path: '/healthz' };
  return daemonSet(
    PROXY_LABELS,
    PROXY_LABELS,
    podSpec('kube-proxy', 'kube-proxy', httpGet),
    builtIn('kube-proxy'),
  );
}

export function kindnetDaemonSet(): NewObject<DaemonSet> {
  const spec = podSpec('kindnet', 'kindnet-cni', { scheme: 'HTTPS', port: 10_247, path: '/readyz' });
  return daemonSet(
    { tier: 'node', app: 'kindnet', 'k8s-app': 'kindnet' },
    { app: 'kindnet' },
    spec,
    builtIn('kindnet-cni'),
  );
}

export function builtIn(container: string) {
  return { [BUILT_IN_CONTAINER]: container };
}

export function podSpec(name: string, container: string, httpGet: Probe['httpGet']): PodSpec {
  return {
    serviceAccountName: name,
    automountServiceAccountToken: false,
    containers: [
      {
        name: container,
        // The `.invalid` top-level domain is reserved, so no real registry can have this host name.
        image: `kubelab.invalid/${name}:built-in`,
        // `command` and `args` must exist, because scripts append flags to them with JSON patches.
        command: [name],
        args: ['--v=0'],
        ...(name in REQUESTS && { resources: { requests: REQUESTS[name] } }),
        // The timeout is long, so that a busy node does not lose its DNS endpoint. The probe still fails at
        // once if the port is closed.
        readinessProbe: { httpGet, periodSeconds: 1, timeoutSeconds: 10, failureThreshold: 1 },
      },
    ],
  };
}
