import { type Pod, PriorityClass } from '@kubelab/api';
import { type AdmissionPlugin, type Attributes, refused, writtenPod } from '../contracts/admission.ts';
import type { Lookup } from '../objects/lookup.ts';

/** Sets a pod's priority from its priority class, and allows only one default class. */
export function priorityAdmission(lookup: Lookup): AdmissionPlugin {
  return {
    name: 'Priority',
    async admit(attributes) {
      if (writtenPod(attributes) === undefined) return;
      if (attributes.operation === 'UPDATE') keepPriority(attributes);
      else await setPriority(attributes, lookup);
    },
    validate(attributes) {
      const { resource, object, operation } = attributes;
      const isClass = resource.group === 'scheduling.k8s.io' && resource.resource === 'priorityclasses';
      if (!isClass || operation === 'DELETE') return;
      const wanted: PriorityClass | undefined = object;
      if (wanted?.globalDefault !== true) return;
      const other = defaultClass(lookup);
      if (other === undefined || other.metadata.name === attributes.name) return;
      const why = `PriorityClass ${other.metadata.name} is already marked as default. Only one default can exist`;
      throw refused(attributes, why);
    },
  };
}

function keepPriority({ object, old }: Attributes): void {
  const { spec } = object as Pod;
  const before = (old as Pod | undefined)?.spec;
  if (spec.priority === undefined && before?.priority !== undefined) spec.priority = before.priority;
  if (spec.preemptionPolicy === undefined && before?.preemptionPolicy !== undefined)
    spec.preemptionPolicy = before.preemptionPolicy;
}

async function setPriority(attributes: Attributes, lookup: Lookup): Promise<void> {
  const { spec } = attributes.object as Pod;
  const found = spec.priorityClassName
    ? await lookup.fresh(PriorityClass, spec.priorityClassName)
    : defaultClass(lookup);
  if (spec.priorityClassName && found === undefined) {
    throw refused(attributes, `no PriorityClass with name ${spec.priorityClassName} was found`);
  }
  if (found !== undefined) spec.priorityClassName = found.metadata.name;
  const priority = found?.value ?? 0;
  const preemptionPolicy = found?.preemptionPolicy ?? 'PreemptLowerPriority';
  if (spec.priority !== undefined && spec.priority !== priority) {
    throw notComputed('integer value of priority', spec.priority, priority);
  }
  if (spec.preemptionPolicy !== undefined && spec.preemptionPolicy !== preemptionPolicy) {
    throw notComputed('string value of PreemptionPolicy', spec.preemptionPolicy, preemptionPolicy);
  }
  spec.priority = priority;
  spec.preemptionPolicy = preemptionPolicy;

  function notComputed(what: string, value: number | string, computed: number | string): Error {
    const given = `the ${what} (${value}) must not be provided in pod spec`;
    const why = `priority admission controller computed ${computed} from the given PriorityClass name`;
    return refused(attributes, `${given}; ${why}`);
  }
}

/**
 * Returns the default PriorityClass. If concurrent writes created several defaults, returns the class with
 * the lowest value.
 */
function defaultClass(lookup: Lookup): PriorityClass | undefined {
  return lookup
    .list(PriorityClass)
    .filter(({ globalDefault }) => globalDefault === true)
    .toSorted((a, b) => (a.value ?? 0) - (b.value ?? 0))[0];
}
