import { ownValue, type Pod, RuntimeClass, semanticEqual, type Toleration } from '@kubelab/api';
import { type AdmissionPlugin, type Attributes, isCoreObject, refused } from '../contracts/admission.ts';
import type { Lookup } from '../objects/lookup.ts';

/** Checks that a pod's runtime class exists, and copies its overhead and scheduling rules to the pod. */
export function runtimeClassAdmission(lookup: Lookup): AdmissionPlugin {
  const applies = (attributes: Attributes) =>
    isCoreObject(attributes, 'pods') && attributes.operation === 'CREATE';

  async function classOf(attributes: Attributes, { spec }: Pod): Promise<RuntimeClass | undefined> {
    if (!spec.runtimeClassName) return undefined;
    const found = await lookup.fresh(RuntimeClass, spec.runtimeClassName);
    if (found === undefined)
      throw refused(attributes, `pod rejected: RuntimeClass "${spec.runtimeClassName}" not found`);
    return found;
  }

  return {
    name: 'RuntimeClass',
    async admit(attributes) {
      if (!applies(attributes)) return;
      const pod = attributes.object as Pod;
      const found = await classOf(attributes, pod);
      const overhead = found?.overhead?.podFixed;
      if (overhead !== undefined) {
        if (pod.spec.overhead !== undefined && !semanticEqual(overhead, pod.spec.overhead))
          throw mismatch(attributes);
        pod.spec.overhead = { ...overhead };
      }
      if (found?.scheduling !== undefined) merge(attributes, pod, found.scheduling);
    },
    async validate(attributes) {
      if (!applies(attributes)) return;
      const pod = attributes.object as Pod;
      const overhead = (await classOf(attributes, pod))?.overhead?.podFixed ?? {};
      if (Object.keys(overhead).length > 0) {
        if (!semanticEqual(overhead, pod.spec.overhead ?? {})) throw mismatch(attributes);
      } else if (Object.keys(pod.spec.overhead ?? {}).length > 0) {
        const why = 'pod rejected: Pod Overhead set without corresponding RuntimeClass defined Overhead';
        throw refused(attributes, why);
      }
    },
  };
}

function mismatch(attributes: Attributes): Error {
  return refused(attributes, "pod rejected: Pod's Overhead doesn't match RuntimeClass's defined Overhead");
}

function merge(
  attributes: Attributes,
  { spec }: Pod,
  scheduling: NonNullable<RuntimeClass['scheduling']>,
): void {
  for (const [key, wanted] of Object.entries(scheduling.nodeSelector ?? {})) {
    const own = ownValue(spec.nodeSelector, key);
    if (own !== undefined && own !== wanted) {
      const of = (where: string, value: string) => `${where}.nodeSelector[${key}] = ${value}`;
      throw refused(attributes, `conflict: ${of('runtimeClass.scheduling', wanted)}; ${of('pod.spec', own)}`);
    }
    spec.nodeSelector = { ...spec.nodeSelector, [key]: wanted };
  }
  const tolerations: Toleration[] = [...(spec.tolerations ?? [])];
  for (const toleration of scheduling.tolerations ?? [])
    if (!tolerations.some((own) => semanticEqual(own, toleration))) tolerations.push({ ...toleration });
  if (tolerations.length > 0) spec.tolerations = tolerations;
}
