/**
 * Warnings that clients show beside a successful write, with upstream's texts (`WarningsOnCreate` and `WarningsOnUpdate` in its
 * strategies).
 */
import { type NamedResource, qualifiedResource } from '../errors.ts';
import type { CronJob, Job, Pod, PodTemplate } from '../generated/types.ts';
import type { WithRules } from '../kind-rules.ts';
import { statefulSetWarnings } from '../kinds/apps/stateful-set.ts';
import { jobWarnings } from '../kinds/batch/job/index.ts';
import { endpointsWarnings } from '../kinds/core/endpoints.ts';
import { nodeWarnings } from '../kinds/core/node/index.ts';
import { claimWarnings } from '../kinds/core/persistent-volume-claim/index.ts';
import { volumeWarnings } from '../kinds/core/persistent-volume/index.ts';
import { secretWarnings } from '../kinds/core/secret/index.ts';
import { accountWarnings } from '../kinds/core/service-account.ts';
import { serviceWarnings } from '../kinds/core/service/index.ts';
import { sliceWarnings } from '../kinds/discovery/endpoint-slice.ts';
import { ingressWarnings } from '../kinds/networking/ingress.ts';
import { policyWarnings } from '../kinds/networking/network-policy.ts';
import { runtimeClassWarnings } from '../kinds/node/runtime-class.ts';
import { driverWarnings } from '../kinds/resource/resource-slice/index.ts';
import { finalizerWarnings } from '../kinds/shared/metadata.ts';
import { podWarnings } from '../kinds/shared/pod-template/warnings.ts';
import { hostnameWarnings, onCreate, onNewSpec } from '../kinds/shared/warnings.ts';
import { namedWorkloadWarnings, workloadWarnings } from '../kinds/shared/workloads.ts';
import { capacityWarnings } from '../kinds/storage/csi-storage-capacity.ts';
import { storageClassWarnings } from '../kinds/storage/storage-class.ts';
import type { KubeObject } from '../meta.ts';

type Warn = (object: never, old: KubeObject | undefined) => Iterable<string>;

const WARNINGS: Readonly<Record<string, Warn>> = {
  endpoints: endpointsWarnings,
  nodes: nodeWarnings,
  persistentvolumeclaims: claimWarnings,
  persistentvolumes: volumeWarnings,
  pods: onCreate((pod: Pod) => [...hostnameWarnings(pod, "the Pod's hostname"), ...podWarnings(pod, '')]),
  podtemplates: onCreate(({ template }: PodTemplate) => podWarnings(template, 'template.')),
  replicationcontrollers: onNewSpec(namedWorkloadWarnings),
  secrets: secretWarnings,
  serviceaccounts: accountWarnings,
  services: serviceWarnings,
  'daemonsets.apps': onNewSpec(workloadWarnings),
  'deployments.apps': onNewSpec(namedWorkloadWarnings),
  'replicasets.apps': onNewSpec(namedWorkloadWarnings),
  'statefulsets.apps': onNewSpec(statefulSetWarnings),
  'cronjobs.batch': onNewSpec((job: CronJob, isNew) => [
    ...(isNew ? hostnameWarnings(job) : []),
    ...jobWarnings(job.spec?.jobTemplate.spec, 'spec.jobTemplate.spec'),
  ]),
  'jobs.batch': onNewSpec((job: Job, isNew) => [
    ...(isNew ? hostnameWarnings(job) : []),
    ...jobWarnings(job.spec, 'spec'),
  ]),
  'endpointslices.discovery.k8s.io': sliceWarnings,
  'ingresses.networking.k8s.io': onCreate(ingressWarnings),
  'networkpolicies.networking.k8s.io': policyWarnings,
  'runtimeclasses.node.k8s.io': runtimeClassWarnings,
  'resourceslices.resource.k8s.io': driverWarnings,
  'csistoragecapacities.storage.k8s.io': capacityWarnings,
  'storageclasses.storage.k8s.io': storageClassWarnings,
};

/** `old` is the object that this one replaces. */
export function warningsFor(
  rt: NamedResource & WithRules,
  object: KubeObject,
  old?: KubeObject,
): Iterable<string> {
  if (rt.rules !== undefined) return rt.rules.warnings?.(object, old) ?? finalizerWarnings(object, old);
  return WARNINGS[qualifiedResource(rt)]?.(object as never, old) ?? [];
}
