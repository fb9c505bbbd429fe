/**
 * Pure functions that detect edits to the add-ons of a kind cluster. They return an event message for each
 * edit that kubelab's built-in components ignore.
 */
import {
  BUILT_IN_CONTAINER,
  builtInContainer,
  type ConfigMap,
  type DaemonSet,
  semanticEqual,
} from '@kubelab/api';
import type { DeepReadonly } from '@kubelab/client';
import { KUBERNETES_VERSION } from '@kubelab/component-base';

type Template = DeepReadonly<DaemonSet['spec']['template']>;

/** The container fields that configure or restrict the program that the container runs. */
const PROGRAM_FIELDS = [
  'image',
  'command',
  'args',
  'env',
  'envFrom',
  'volumeMounts',
  'resources',
  'securityContext',
] as const;

export function ignoredTemplateEdit(
  before: Template,
  after: Template,
  namespace = 'kube-system',
): string | undefined {
  const name = builtInContainer({ metadata: { ...after.metadata, namespace } });
  const [old, current] = [before, after].map(({ spec }) =>
    spec?.containers.find((each) => each.name === name),
  );
  if (old === undefined || current === undefined) return undefined;
  // The DNS server reads its mounts, and reports those that it cannot.
  const fields = PROGRAM_FIELDS.filter((field) => name !== 'coredns' || field !== 'volumeMounts');
  const changed = fields.filter((field) => !semanticEqual(old[field], current[field]));
  if (changed.length === 0) return undefined;
  return (
    `The change to ${changed.join(', ')} of container ${name} has no effect, because kubelab runs its built-in component instead. ` +
    `To run your own image, remove the annotation ${BUILT_IN_CONTAINER} from the pod template.`
  );
}

const REASONS: ReadonlyMap<string, string> = new Map([
  ['kube-proxy', 'the built-in kube-proxy is configured when the cluster is created'],
  ['kubeadm-config', 'kubelab does not use kubeadm'],
  ['kubelet-config', 'kubelab does not use kubeadm'],
  // Edits to the CoreDNS ConfigMap are reported here only if the nodes are hollow. On real nodes, the DNS
  // server itself reports the unsupported parts of a Corefile.
  ['coredns', 'hollow nodes run no DNS server'],
]);

export function ignoredConfigEdit(
  before: DeepReadonly<ConfigMap>,
  { metadata: { name }, data }: DeepReadonly<ConfigMap>,
  isHollow: () => boolean,
): string | undefined {
  const reason = REASONS.get(name);
  if (reason === undefined || semanticEqual(before.data, data)) return undefined;
  // An update of kubelab records the new version.
  const hasVersion = (map: typeof data) => map?.['ClusterConfiguration']?.includes(KUBERNETES_VERSION);
  if (hasVersion(data) && !hasVersion(before.data)) return undefined;
  // Only a kube-proxy that runs in its pods has a kubeconfig in the ConfigMap, and such a kube-proxy reads
  // it.
  if (before.data?.['kubeconfig.conf'] !== undefined) return undefined;
  return name === 'coredns' && !isHollow() ? undefined : `The change has no effect, because ${reason}.`;
}
