/**
 * The objects of minikube's add-ons that scripts wait for or write to. As in a kind cluster, each pod runs a
 * placeholder, and its readiness probe checks kubelab's built-in component. Pure.
 */
import {
  Deployment,
  IngressClass,
  Namespace,
  type NewObject,
  type PodSpec,
  Service,
  type ServicePort,
  ValidatingWebhookConfiguration,
} from '@kubelab/api';
import { BUILT_IN_ADDRESS } from '@kubelab/api/addons';
import { CONTROL_PLANE_ROLE } from '@kubelab/api/node-roles';
import { type AddonName, balancerOf, describeLab, type LabPlan } from '@kubelab/lab/plan';
import { BOOTSTRAPPED, NAMESPACE } from './kubeadm-workloads.ts';
import { type AddonObject, typed } from './objects.ts';
import { builtIn, ON_CONTROL_PLANE, podSpec } from './workloads.ts';

interface Workload {
  readonly namespace: string;
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
}

const NGINX: Workload = {
  namespace: 'ingress-nginx',
  name: 'ingress-nginx-controller',
  labels: {
    'app.kubernetes.io/name': 'ingress-nginx',
    'app.kubernetes.io/instance': 'ingress-nginx',
    'app.kubernetes.io/component': 'controller',
  },
};
const METRICS: Workload = {
  namespace: NAMESPACE,
  name: 'metrics-server',
  labels: { 'k8s-app': 'metrics-server' },
};

/** Returns each add-on's objects, in the order in which to create them. `address` is the first node's. */
export function minikubeObjects(plan: LabPlan, address: string): Map<AddonName, AddonObject[]> {
  const { hasPodNetwork, canServeMetricsApi } = describeLab(plan);
  return new Map([
    ['ingress', ingressObjects(hasPodNetwork, address)],
    ['metrics', canServeMetricsApi ? [metricsServer(plan)] : []],
    ['load-balancer', [namespace('metallb-system')]],
  ]);
}

function ingressObjects(hasPodNetwork: boolean, address: string): AddonObject[] {
  const spec = podSpec(NGINX.name, 'controller', { scheme: 'HTTPS', port: 10_254, path: '/readyz' });
  const ports: ServicePort[] = [
    { name: 'http', port: 80 },
    { name: 'https', port: 443 },
  ];
  const annotations = { 'ingressclass.kubernetes.io/is-default-class': 'true', [BUILT_IN_ADDRESS]: address };

  return [
    namespace(NGINX.namespace),
    // The field `controller` is immutable. It has ingress-nginx's value, so that its manifests can be
    // applied.
    typed(IngressClass, {
      metadata: { name: 'nginx', labels: BOOTSTRAPPED, annotations },
      spec: { controller: 'k8s.io/ingress-nginx' },
    }),
    // Many scripts delete this object.
    typed(ValidatingWebhookConfiguration, {
      metadata: { name: 'ingress-nginx-admission', labels: BOOTSTRAPPED },
    }),
    typed(Service, { metadata: metadata(NGINX), spec: { type: 'NodePort', selector: NGINX.labels, ports } }),
    // The controller listens on the node's address. A hollow node's address is not valid as an endpoint.
    deployment(NGINX, { ...spec, hostNetwork: hasPodNetwork }),
  ];
}

/** The API servers serve the metrics API. */
function metricsServer(plan: LabPlan): AddonObject {
  const { address, name, ports } = balancerOf(plan);
  const probe = { scheme: 'HTTPS', host: address ?? name, port: ports['rest'] ?? 0, path: '/readyz' };
  return deployment(METRICS, podSpec(METRICS.name, METRICS.name, probe));
}

function namespace(name: string): AddonObject {
  return typed(Namespace, { metadata: { name, labels: BOOTSTRAPPED }, spec: {} });
}

function metadata({ labels, ...place }: Workload): NewObject<Deployment>['metadata'] {
  return { ...place, labels: { ...labels, ...BOOTSTRAPPED } };
}

function deployment(workload: Workload, { serviceAccountName: _, ...spec }: PodSpec): AddonObject {
  const { labels } = workload;
  const annotations = builtIn(spec.containers[0]?.name ?? '');
  const placement = {
    affinity: ON_CONTROL_PLANE,
    tolerations: [{ key: CONTROL_PLANE_ROLE, effect: 'NoSchedule' }],
    // A pod on a stopped node must not block the deletion of its namespace.
    terminationGracePeriodSeconds: 0,
  };
  return typed(Deployment, {
    metadata: metadata(workload),
    spec: {
      selector: { matchLabels: labels },
      template: { metadata: { labels, annotations }, spec: { ...spec, ...placement } },
    },
  });
}
