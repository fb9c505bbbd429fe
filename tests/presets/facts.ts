/**
 * Describes a cluster as lines of text, so that a lab can be compared with the cluster that it imitates. The
 * first word of a line is its topic. Pure.
 */
import { X509Certificate } from 'node:crypto';
import type {
  DaemonSet,
  Deployment,
  Node,
  Pod,
  PodSpec,
  Role,
  RoleBinding,
  Service,
  StorageClass,
} from '@kubelab/api';
import { parse } from 'yaml';
import type { Kubeconfig } from '../../packages/cli/src/kubeconfig/kubeconfig-text.ts';

export interface AnyObject {
  readonly kind: string;
  readonly metadata: Pod['metadata'];
  readonly data?: object;
}

/**
 * The API server and the controller manager create these in every cluster. The conformance tests cover them.
 */
function isOfKubernetes({ kind, metadata: { name, labels = {} } }: AnyObject): boolean {
  const isDefault = labels['kubernetes.io/bootstrapping'] === 'rbac-defaults';
  if (isDefault) return !/^(kubelab:|kubeadm:|system:coredns$)/.test(name);
  return /^(ServiceAccount default|Service kubernetes|ConfigMap (kube-root-ca|extension-apiserver|kube-apiserver-legacy).*)$/.test(
    `${kind} ${name}`,
  );
}

const pairs = (map: object = {}) =>
  Object.entries(map)
    .map(([key, value]) => `${key}=${value}`)
    .toSorted();

function requestsOf({ containers }: PodSpec): string {
  return `requests ${containers.flatMap(({ resources }) => pairs(resources?.requests)).join(' ') || 'nothing'}`;
}

function detailsOf(object: AnyObject): string[] {
  switch (object.kind) {
    case 'Node': {
      const taints = (object as Node).spec?.taints ?? [];
      return [
        ...pairs(object.metadata.labels).map((label) => `label ${label.replace(/arch=.*/, 'arch=ARCH')}`),
        ...taints.map(({ key, effect }) => `taint ${key}:${effect}`),
      ];
    }
    case 'Pod':
      return [`on ${(object as Pod).spec.nodeName}, ${requestsOf((object as Pod).spec)}`];
    case 'Deployment': {
      const { replicas, template } = (object as Deployment).spec;
      return [`${replicas} replicas, ${requestsOf(template.spec)}`];
    }
    case 'DaemonSet':
      return [requestsOf((object as DaemonSet).spec.template.spec)];
    case 'Service':
      return [
        `ports ${(object as Service).spec?.ports?.map(({ port, protocol }) => `${port}/${protocol}`).join(' ')}`,
      ];
    case 'ConfigMap':
      return Object.keys(object.data ?? {}).map((key) => `key ${key}`);
    case 'StorageClass': {
      const { provisioner, volumeBindingMode, metadata } = object as StorageClass;
      const isDefault = metadata.annotations?.['storageclass.kubernetes.io/is-default-class'] === 'true';
      return [`${provisioner} ${volumeBindingMode}${isDefault ? ' default' : ''}`];
    }
    case 'Role':
    case 'ClusterRole':
      return ((object as Role).rules ?? []).flatMap(({ verbs, resources = [], resourceNames = [] }) =>
        resources.map((resource) => [verbs.toSorted().join(), resource, ...resourceNames].join(' ')),
      );
    case 'RoleBinding':
    case 'ClusterRoleBinding': {
      const { roleRef, subjects = [] } = object as RoleBinding;
      return subjects.map(({ kind, name }) => `${roleRef.name} for ${kind} ${name}`);
    }
    default:
      return [];
  }
}

/** A workload stands for its pods. */
export function objectFacts(objects: readonly AnyObject[]): string[] {
  return objects.flatMap((object) => {
    const { namespace, name, ownerReferences = [] } = object.metadata;
    if (isOfKubernetes(object) || ownerReferences.some(({ kind }) => kind !== 'Node')) return [];

    const title = `${object.kind} ${namespace ? `${namespace}/` : ''}${name}`;
    const details = detailsOf(object);
    return details.length === 0 ? [title] : details.map((detail) => `${title}: ${detail}`);
  });
}

/** Describes the current context, and the user in its certificate if that is embedded. */
export function kubeconfigFacts(file: string, text: string): string[] {
  const config = parse(text) as Kubeconfig;
  const current = config['current-context'];
  const { cluster, user } = config.contexts?.find(({ name }) => name === current)?.context ?? {};
  const certificate = config.users?.find(({ name }) => name === user)?.user?.['client-certificate-data'];
  const subject = certificate && new X509Certificate(Buffer.from(certificate, 'base64')).subject;
  return [
    `context ${current}, cluster ${cluster}, user ${user}`,
    ...(subject ? [`certificate ${subject.split('\n').toSorted().join(' ')}`] : []),
  ].map((fact) => `kubeconfig ${file}: ${fact}`);
}

/** A command that prints a fact for each file that kubeadm may write on a node. */
export function listFiles(node: string): string {
  const paths = '/etc/kubernetes /root/.kube/config /var/lib/kubelet/*.yaml /var/lib/kubelet/*.env';
  return `for path in ${paths}; do [ ! -e $path ] || find $path ! -type d -printf 'file ${node}:%p: %M\\n'; done`;
}

export const KUBECONFIGS = ['admin', 'super-admin', 'kubelet', 'controller-manager', 'scheduler'].map(
  (name) => `/etc/kubernetes/${name}.conf`,
);
