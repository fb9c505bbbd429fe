/**
 * metadata.generation counts changes of the desired state; controllers copy it to status.observedGeneration. Only these kinds have one. It
 * starts at 1 and increases when the fields named here change.
 */
import { type NamedResource, qualifiedResource } from '../errors.ts';
import { semanticEqual } from '../helpers/semantic-equal.ts';
import type { KubeObject } from '../meta.ts';

/** Paths of the fields whose changes count. */
const COUNTED: Readonly<Record<string, readonly string[]>> = {
  pods: ['spec'],
  podtemplates: ['template'],
  replicationcontrollers: ['spec'],
  'daemonsets.apps': ['spec'],
  // Annotations count, because they contain the information for rollbacks and change causes.
  'deployments.apps': ['spec', 'metadata.annotations'],
  'replicasets.apps': ['spec'],
  'statefulsets.apps': ['spec'],
  'cronjobs.batch': ['spec'],
  'jobs.batch': ['spec'],
  'endpointslices.discovery.k8s.io': ['endpoints', 'ports', 'addressType', 'metadata.labels'],
  'ingresses.networking.k8s.io': ['spec'],
  'ingressclasses.networking.k8s.io': ['spec'],
  'networkpolicies.networking.k8s.io': ['spec'],
  'poddisruptionbudgets.policy': ['spec'],
  'priorityclasses.scheduling.k8s.io': [],
  'flowschemas.flowcontrol.apiserver.k8s.io': ['spec'],
  'prioritylevelconfigurations.flowcontrol.apiserver.k8s.io': ['spec'],
  'deviceclasses.resource.k8s.io': ['spec'],
  'devicetaintrules.resource.k8s.io': ['spec'],
  'resourceslices.resource.k8s.io': ['spec'],
  'mutatingwebhookconfigurations.admissionregistration.k8s.io': ['webhooks'],
  'validatingwebhookconfigurations.admissionregistration.k8s.io': ['webhooks'],
  'mutatingadmissionpolicies.admissionregistration.k8s.io': ['spec'],
  'mutatingadmissionpolicybindings.admissionregistration.k8s.io': ['spec'],
  'validatingadmissionpolicies.admissionregistration.k8s.io': ['spec'],
  'validatingadmissionpolicybindings.admissionregistration.k8s.io': ['spec'],
};

export function firstGeneration(rt: NamedResource): number | undefined {
  return COUNTED[qualifiedResource(rt)] === undefined ? undefined : 1;
}

/** The generation of `object` when it replaces `old`. */
export function nextGeneration(rt: NamedResource, object: KubeObject, old: KubeObject): number | undefined {
  const paths = COUNTED[qualifiedResource(rt)];
  const { generation } = old.metadata;
  if (paths === undefined) return generation;
  const isChanged = paths.some((path) => !semanticEqual(valueAt(object, path), valueAt(old, path)));
  return isChanged ? (generation ?? 0) + 1 : generation;
}

function valueAt(object: unknown, path: string): unknown {
  let value = object;
  for (const field of path.split('.')) value = (value as Record<string, unknown> | undefined)?.[field];
  return value;
}
