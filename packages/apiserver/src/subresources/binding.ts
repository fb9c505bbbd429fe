import {
  type Binding,
  errors,
  type KubeObject,
  notSupported,
  Pod,
  required,
  setCondition,
  successStatus,
} from '@kubelab/api';
import { validate } from '@kubelab/api/server';
import { rfc3339 } from '@kubelab/component-base';
import { served } from '../objects/lookup.ts';
import { bodyAs } from '../registry/body.ts';
import type { Call } from '../registry/call.ts';
import { attributesOf } from '../registry/create.ts';
import { versionOf } from '../registry/delete.ts';
import type { Registry } from '../registry/registry.ts';
import type { Outcome } from '../request/messages.ts';

/** Handles POST to pods/x/binding or to bindings: assigns a pod to a node. A pod can only be bound once. */
export async function bindPod(call: Call, registry: Registry): Promise<Outcome> {
  const { objects, admission } = registry;
  const binding = await bodyAs<Binding & KubeObject>(call, 'Binding');
  const name = call.resource.resource === 'pods' ? call.info.name : (binding.metadata?.name ?? '');
  if (binding.metadata?.name && binding.metadata.name !== name)
    throw errors.badRequest('name in URL does not match name in Binding object');
  const { kind, name: node } = binding.target ?? {};
  if ((kind && kind !== 'Node' && kind !== 'Minion') || !node) {
    const field = node ? notSupported('target.kind', kind, ['Node', '<empty>']) : required('target.name');
    throw errors.invalid({ group: '', kind: 'Binding' }, name, [field]);
  }
  binding.metadata = { ...binding.metadata, name, namespace: call.info.namespace };
  const attributes = {
    ...attributesOf(call, 'CREATE', binding, undefined),
    name,
    subresource: call.resource.resource === 'pods' ? 'binding' : '',
  };
  await admission.admit(attributes);
  await admission.validate(attributes);
  const { entry } = await objects.updateFor(
    call,
    served(Pod),
    `${call.info.namespace}/${name}`,
    (current) => {
      if (current === undefined) throw errors.notFound(Pod, name);
      const pod = current.copy() as Pod;
      checkBindable(pod, binding);
      if (binding.metadata?.annotations) {
        pod.metadata.annotations = { ...pod.metadata.annotations, ...binding.metadata.annotations };
        checkAnnotations(pod, current.object);
      }
      pod.spec.nodeName = node;
      if (binding.metadata?.labels)
        pod.metadata.labels = { ...pod.metadata.labels, ...binding.metadata.labels };
      const condition = { type: 'PodScheduled', status: 'True' };
      // Clear `nominatedNodeName`, which is irrelevant once the pod is bound.
      const { nominatedNodeName: _, ...status } = pod.status ?? {};
      pod.status = {
        ...status,
        conditions: setCondition(status.conditions, condition, rfc3339(objects.clock.now())),
      };
      return attributes.isDryRun ? { type: 'none' } : { type: 'put', object: pod };
    },
  );
  return {
    kind: 'object',
    code: 201,
    object: { ...successStatus(undefined, 201), metadata: versionOf(entry) },
  };
}

/** A binding may not change annotations in a way that an update of the pod could not. */
function checkAnnotations(pod: Pod, old: KubeObject): void {
  const problems = validate(served(Pod), pod, old).filter(({ field }) =>
    field.startsWith('metadata.annotations'),
  );
  if (problems.length > 0) throw errors.invalid({ group: '', kind: 'Binding' }, '', problems);
}

function checkBindable(pod: Pod, binding: Binding & KubeObject): void {
  const { name, uid, deletionTimestamp } = pod.metadata;
  const conflict = (why: string) => errors.conflict({ group: '', resource: 'pods/binding' }, name, why);
  for (const [field, asked, found] of [
    ['UID', binding.metadata?.uid, uid],
    ['ResourceVersion', binding.metadata?.resourceVersion, pod.metadata.resourceVersion],
  ]) {
    if (!asked || asked === found) continue;
    const why = `Precondition failed: ${field} in precondition: ${asked}, ${field} in object meta: ${found}`;
    throw errors.conflict(Pod, name, why);
  }
  if (deletionTimestamp !== undefined)
    throw conflict(`pod ${name} is being deleted, cannot be assigned to a host`);
  if (pod.spec.nodeName) {
    throw conflict(`pod ${name} is already assigned to node "${pod.spec.nodeName}"`);
  }
  if ((pod.spec.schedulingGates ?? []).length > 0) {
    throw conflict(`pod ${name} has non-empty .spec.schedulingGates`);
  }
}
