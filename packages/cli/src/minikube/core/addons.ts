/** Maps minikube's add-ons to what every lab has. Pure. */
import { UsageError } from '@kubelab/component-base';
import type { AddonName } from '@kubelab/lab/plan';

/** The add-ons whose function is built in, each with what differs from minikube. */
export const BUILT_IN: ReadonlyMap<string, string> = new Map([
  ['dashboard', `"minikube dashboard" opens kubelab's own dashboard`],
  ['default-storageclass', 'the default StorageClass is "standard"'],
  [
    'ingress',
    `kubelab's controller serves the class "nginx", and the pod in ingress-nginx is only a placeholder`,
  ],
  ['metallb', 'load balancers get their addresses without any configuration'],
  ['metrics-server', 'the API server collects the metrics, and the metrics-server pod is only a placeholder'],
  ['storage-provisioner', 'claims are provisioned without a provisioner pod'],
]);

/** The name in `up --addons` of each add-on that can be turned off. */
export const SWITCHES: ReadonlyMap<string, AddonName> = new Map([
  ['ingress', 'ingress'],
  ['metallb', 'load-balancer'],
  ['metrics-server', 'metrics'],
  ['storage-provisioner', 'storage'],
]);

const INSTEAD: ReadonlyMap<string, string> = new Map([
  ['registry', `use the lab's own registry (docs/configuration.md), or "minikube image load"`],
  ['heapster', 'use "kubectl top", which is built in'],
  ['ingress-dns', 'add your hosts to /etc/hosts with the address that "minikube ip" prints'],
  ['volumesnapshots', 'install the CRDs and the controller of kubernetes-csi/external-snapshotter'],
  ['csi-hostpath-driver', 'install kubernetes-csi/csi-driver-host-path'],
]);

export function missingAddon(name: string): UsageError {
  return new UsageError(
    `the add-on "${name}" is not available`,
    INSTEAD.get(name) ?? 'install it with its own manifests or Helm chart',
  );
}
