import type { DeepReadonly, NewMeta } from '@kubelab/api';

/** An object of any kind as JSON. */
export interface Manifest {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: DeepReadonly<NewMeta> & { readonly name: string };
  readonly spec?: Fields;
  readonly [field: string]: unknown;
}

type Fields = Readonly<Record<string, unknown>>;
type ManagedFields = NonNullable<Manifest['metadata']['managedFields']>;

export interface LabDefaults {
  /** The default storage class, which is used for claims that do not specify one. */
  readonly storageClass?: string | undefined;
  /**
   * The lab's default `tolerationSeconds` values, which determine how long pods stay on a node that is not
   * ready.
   */
  readonly tolerationSeconds: readonly number[];
}

/**
 * Annotations in which controllers store their state. They are not exported, because the target cluster's
 * controllers set them again.
 */
const CONTROLLER_ANNOTATIONS = [
  'kubectl.kubernetes.io/last-applied-configuration',
  'deployment.kubernetes.io/revision',
  'deprecated.daemonset.template.generation',
  'pv.kubernetes.io/bind-completed',
  'pv.kubernetes.io/bound-by-controller',
  'volume.kubernetes.io/selected-node',
  'volume.kubernetes.io/storage-provisioner',
  'volume.beta.kubernetes.io/storage-provisioner',
  'endpoints.kubernetes.io/last-change-trigger-time',
  'storage.kubelab.dev/classes-installed',
  'gateway.kubelab.dev/definitions-installed',
  'kubelab.dev/kind-addons-installed',
];
const PROTECTIONS = [
  'kubernetes.io/pvc-protection',
  'kubernetes.io/pv-protection',
  'service.kubernetes.io/load-balancer-cleanup',
];
const JOB_LABELS = [
  'controller-uid',
  'job-name',
  'batch.kubernetes.io/controller-uid',
  'batch.kubernetes.io/job-name',
];
const NODE_FAILURE_TAINTS = ['node.kubernetes.io/not-ready', 'node.kubernetes.io/unreachable'];

/**
 * Returns the object without the fields that this cluster added, so that it can be created in another
 * cluster. Pure.
 */
export function portable(object: Manifest, defaults: LabDefaults): Manifest {
  const { status: _, metadata, spec, ...rest } = object;
  const cleanSpec = spec === undefined ? undefined : specOf({ ...object, spec }, defaults);
  return withoutNulls({
    apiVersion: object.apiVersion,
    kind: object.kind,
    metadata: {
      name: metadata.name,
      namespace: metadata.namespace,
      labels: filled(omit(metadata.labels ?? {}, ['kubernetes.io/metadata.name', ...jobLabels(object)])),
      annotations: filled(omit(metadata.annotations ?? {}, CONTROLLER_ANNOTATIONS)),
      finalizers: filled((metadata.finalizers ?? []).filter((name) => !PROTECTIONS.includes(name))),
    },
    ...omit(rest, ['apiVersion', 'kind']),
    spec: cleanSpec,
  }) as Manifest;
}

/** Reports whether users have added labels or annotations to the object. */
export function isMarked({ metadata: { labels = {}, annotations = {} } }: Manifest): boolean {
  const keys = Object.keys({ ...labels, ...annotations });
  return keys.some((key) => key !== 'kubernetes.io/metadata.name' && !CONTROLLER_ANNOTATIONS.includes(key));
}

/** Returns a warning if the object refers to something that only exists in a lab. */
export function boundToLab({ kind, metadata: { name }, spec, provisioner }: Manifest): string | undefined {
  if (kind === 'StorageClass' && String(provisioner).endsWith('.storage.kubelab.dev'))
    return `StorageClass ${name} uses the lab's provisioner: change it to one that the target cluster has`;
  if (kind === 'Gateway' && spec?.gatewayClassName === 'kubelab')
    return `Gateway ${name} uses the lab's GatewayClass: change it to one that the target cluster has`;
  return undefined;
}

function specOf(object: Manifest & { readonly spec: Fields }, defaults: LabDefaults): Fields | undefined {
  const { spec, metadata } = object;
  // Match on apiVersion too, so that a custom resource with the same kind name is not changed.
  switch (`${object.apiVersion} ${object.kind}`) {
    case 'v1 Namespace':
      return undefined;
    case 'v1 Service':
      return serviceSpec(spec, metadata.managedFields);
    case 'v1 Pod':
      return podSpec(spec, defaults);
    case 'v1 PersistentVolumeClaim':
      return claimSpec(spec, metadata.annotations, defaults);
    case 'v1 PersistentVolume':
      return volumeSpec(spec, metadata.annotations);
    case 'networking.k8s.io/v1 Ingress':
      // Without a class name, the Ingress gets the default class of the target cluster.
      return spec.ingressClassName === 'kubelab' ? omit(spec, ['ingressClassName']) : spec;
    case 'batch/v1 Job':
      return spec.manualSelector === true ? spec : jobSpec(spec);
    default:
      return spec;
  }
}

/**
 * Returns the Service spec to export. Node ports are only kept if a user chose them, meaning that a field
 * manager owns them.
 */
function serviceSpec(spec: Fields, managedFields: ManagedFields = []): Fields {
  const ports = listOf(spec.ports).map((port) =>
    isNodePortOwned(port, managedFields) ? port : omit(port, ['nodePort']),
  );
  const given = spec.clusterIP === 'None' ? [] : ['clusterIP', 'clusterIPs'];
  const families = spec.ipFamilyPolicy === 'SingleStack' ? ['ipFamilies', 'ipFamilyPolicy'] : [];
  return { ...omit(spec, [...given, ...families, 'healthCheckNodePort', 'ports']), ports: filled(ports) };
}

/** Whether a field manager owns this port's `nodePort`. Managed fields name a port by number and protocol. */
function isNodePortOwned({ port, protocol = 'TCP' }: Fields, managedFields: ManagedFields): boolean {
  const path = ['f:spec', 'f:ports', `k:${JSON.stringify({ port, protocol })}`, 'f:nodePort'];
  const child = (fields: unknown, name: string) => (fields as Fields | undefined)?.[name];
  return managedFields.some(({ fieldsV1 }) => path.reduce<unknown>(child, fieldsV1) !== undefined);
}

/**
 * Removes nodeName and the fields that admission plugins add, because the API server rejects some of these
 * fields in a new pod.
 */
function podSpec(spec: Fields, { tolerationSeconds }: LabDefaults): Fields {
  const isToken = ({ name }: Fields) => String(name).startsWith('kube-api-access-');
  const withoutToken = (containers: unknown) =>
    filled(
      listOf(containers).map((container) => ({
        ...container,
        volumeMounts: filled(listOf(container.volumeMounts).filter((mount) => !isToken(mount))),
      })),
    );
  const tolerations = listOf(spec.tolerations).filter(
    ({ key, tolerationSeconds: seconds }) =>
      !(NODE_FAILURE_TAINTS.includes(String(key)) && tolerationSeconds.includes(Number(seconds))),
  );
  return {
    ...omit(spec, ['nodeName', 'priority', 'preemptionPolicy', 'serviceAccount', 'ephemeralContainers']),
    containers: withoutToken(spec.containers),
    initContainers: withoutToken(spec.initContainers),
    tolerations: filled(tolerations),
    volumes: filled(listOf(spec.volumes).filter((volume) => !isToken(volume))),
  };
}

function claimSpec(spec: Fields, annotations: Manifest['metadata']['annotations'], lab: LabDefaults): Fields {
  const isBoundHere = annotations?.['pv.kubernetes.io/bound-by-controller'] !== undefined;
  return omit(spec, [
    ...(isBoundHere ? ['volumeName'] : []),
    ...(spec.storageClassName === lab.storageClass ? ['storageClassName'] : []),
  ]);
}

function volumeSpec(spec: Fields, annotations: Manifest['metadata']['annotations']): Fields {
  const { claimRef, ...rest } = spec;
  if (claimRef === undefined || annotations?.['pv.kubernetes.io/bound-by-controller'] !== undefined)
    return rest;
  return { ...rest, claimRef: omit(claimRef as Fields, ['uid', 'resourceVersion']) };
}

function jobSpec(spec: Fields): Fields {
  const template = (spec.template ?? {}) as { readonly metadata?: Fields };
  const labels = omit((template.metadata?.labels ?? {}) as Fields, JOB_LABELS);
  return {
    ...omit(spec, ['selector', 'manualSelector']),
    template: { ...template, metadata: filled({ ...template.metadata, labels: filled(labels) }) },
  };
}

function jobLabels({ apiVersion, kind }: Manifest): readonly string[] {
  return apiVersion === 'batch/v1' && kind === 'Job' ? JOB_LABELS : [];
}

function omit<T>(fields: Readonly<Record<string, T>>, names: readonly string[]): Record<string, T> {
  return Object.fromEntries(Object.entries(fields).filter(([name]) => !names.includes(name)));
}

/** Returns undefined for an empty value, so that the field is omitted from the manifest. */
function filled<T extends object>(value: T): T | undefined {
  return Object.values(value).some((each) => each !== undefined) ? value : undefined;
}

function listOf(value: unknown): Fields[] {
  return Array.isArray(value) ? (value as Fields[]) : [];
}

/** Removes `creationTimestamp: null`, which Go clients write into templates. */
function withoutNulls(object: Fields): Fields {
  return JSON.parse(
    JSON.stringify(object, (key, value: unknown) =>
      key === 'creationTimestamp' && value === null ? undefined : value,
    ),
  ) as Fields;
}
