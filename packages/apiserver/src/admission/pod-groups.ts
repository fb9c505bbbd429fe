/** The plugins of the alpha feature GenericWorkload. */
import { controllerOf, isTerminating, type Job, PodGroup, qualifiedResource, Workload } from '@kubelab/api';
import { type AdmissionPlugin, type Attributes, refused } from '../contracts/admission.ts';
import type { Lookup } from '../objects/lookup.ts';
import type { Storage } from '../objects/storage.ts';

const POD_GROUPS = 'podgroups.scheduling.k8s.io';
const isWrite = (attributes: Attributes, operation: Attributes['operation'], resource: string): boolean =>
  attributes.operation === operation &&
  attributes.subresource === '' &&
  qualifiedResource(attributes.resource) === resource;

/**
 * Adds a finalizer to a new PodGroup, so that it is not deleted while it has pods. A controller removes the
 * finalizer when the pods are gone.
 */
export const podGroupProtection: AdmissionPlugin = {
  name: 'PodGroupProtection',
  admit(attributes) {
    if (!isWrite(attributes, 'CREATE', POD_GROUPS)) return;
    const { metadata } = attributes.object as PodGroup;
    metadata.finalizers = [...new Set(metadata.finalizers).add('scheduling.k8s.io/podgroup-protection')];
  },
};

/** Rejects a new PodGroup that refers to a missing Workload or template. */
export function podGroupWorkloadExists(lookup: Lookup): AdmissionPlugin {
  return {
    name: 'PodGroupWorkloadExists',
    async validate(attributes) {
      if (!isWrite(attributes, 'CREATE', POD_GROUPS)) return;
      const ref = (attributes.object as PodGroup).spec.podGroupTemplateRef?.workload;
      if (ref === undefined) return;
      const rejected = (why: string) => refused(attributes, `PodGroup rejected: ${why}`);
      const { workloadName, podGroupTemplateName: template } = ref;
      const workload = await lookup.fresh(Workload, `${attributes.namespace}/${workloadName}`);
      if (workload === undefined) throw rejected(`Workload "${workloadName}" not found`);
      if (isTerminating(workload)) throw rejected(`Workload "${workloadName}" is being deleted`);
      if (!workload.spec.podGroupTemplates.some(({ name }) => name === template))
        throw rejected(`PodGroupTemplate "${template}" not found in Workload "${workloadName}"`);
    },
  };
}

/** Rejects a change to the parallelism of a Job whose pods are scheduled as a gang. */
export function jobValidation({ lookup, objects, served }: Storage): AdmissionPlugin {
  return {
    name: 'JobValidation',
    async validate(attributes) {
      if (!isWrite(attributes, 'UPDATE', 'jobs.batch')) return;
      const { metadata, spec } = attributes.old as Job;
      if (spec?.parallelism === (attributes.object as Job).spec?.parallelism) return;
      if (!served.all.some((kind) => qualifiedResource(kind) === POD_GROUPS)) return;
      await objects.upToDate();
      const name = spec?.template.spec?.schedulingGroup?.podGroupName;
      const isOfJob = (group: PodGroup) =>
        name === undefined ? controllerOf(group)?.uid === metadata.uid : group.metadata.name === name;
      const gang = lookup
        .list(PodGroup, attributes.namespace)
        .find((group) => isOfJob(group) && group.spec.schedulingPolicy.gang !== undefined);
      if (gang === undefined) return;
      const why = `cannot change parallelism for a Job referencing gang-scheduled PodGroup "${gang.metadata.name}"`;
      throw refused(attributes, why);
    },
  };
}
