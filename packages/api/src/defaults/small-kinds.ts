/** Defaults of kinds that have only one or two. */
import type {
  ConfigMap,
  CSIDriver,
  IngressClass,
  Namespace,
  Node,
  PodTemplate,
  PriorityClass,
  ResourceQuota,
  Secret,
  StorageClass,
} from '../generated/types.ts';
import { defaultPodTemplate } from '../kinds/shared/pod-template/defaults.ts';
import { canonicalizeResources } from '../kinds/shared/resources.ts';

/** `stringData` can only be written, and becomes part of `data`. */
export function defaultSecret(secret: Secret): void {
  secret.type ||= 'Opaque';
  for (const [key, text] of Object.entries(secret.stringData ?? {})) {
    secret.data ??= {};
    secret.data[key] = Buffer.from(text, 'utf8').toString('base64');
  }
  delete secret.stringData;
}

/** Only nulls have to be removed. Upstream's empty map is in the stored form only and never visible. */
export function defaultConfigMap(map: ConfigMap): void {
  if (map.data === null) delete map.data;
}

export function defaultNamespace(namespace: Namespace): void {
  namespace.spec ??= {};
  const { name } = namespace.metadata;
  // A generated name is not known yet; in that case the strategy sets the label.
  if (name) namespace.metadata.labels = { ...namespace.metadata.labels, 'kubernetes.io/metadata.name': name };
  namespace.status ??= {};
  namespace.status.phase ||= 'Active';
}

export function defaultNode(node: Node): void {
  node.spec ??= {};
  canonicalizeResources(node.status?.capacity);
  canonicalizeResources(node.status?.allocatable);
  if (node.status?.capacity !== undefined) node.status.allocatable ??= { ...node.status.capacity };
}

export function defaultStorageClass(storageClass: StorageClass): void {
  storageClass.reclaimPolicy ??= 'Delete';
  storageClass.volumeBindingMode ??= 'Immediate';
}

export function defaultIngressClass({ spec }: IngressClass): void {
  if (spec?.parameters !== undefined) spec.parameters.scope ??= 'Cluster';
}

export function defaultPriorityClass(priorityClass: PriorityClass): void {
  priorityClass.preemptionPolicy ??= 'PreemptLowerPriority';
  priorityClass.value ??= 0;
}

export function defaultResourceQuota(quota: ResourceQuota): void {
  quota.spec ??= {};
  canonicalizeResources(quota.spec.hard);
  canonicalizeResources(quota.status?.hard);
  canonicalizeResources(quota.status?.used);
}

export function defaultPodTemplateKind(template: PodTemplate): void {
  defaultPodTemplate(template.template);
}

export function defaultCsiDriver(driver: CSIDriver): void {
  const spec = driver.spec;
  if (spec === undefined) return;
  spec.attachRequired ??= true;
  spec.podInfoOnMount ??= false;
  spec.storageCapacity ??= false;
  spec.fsGroupPolicy ??= 'ReadWriteOnceWithFSType';
  spec.requiresRepublish ??= false;
  spec.seLinuxMount ??= false;
  if ((spec.volumeLifecycleModes ?? []).length === 0) spec.volumeLifecycleModes = ['Persistent'];
}
