/**
 * FAULT-2: causes a real conflict by changing the object just before the operator writes it. The server then
 * rejects the operator's write. The change also produces a watch event, which operators may rely on after a
 * conflict.
 */
import type { KubeObject } from '@kubelab/api';
import { harmless } from '@kubelab/component-base/errors';
import { differences } from '@kubelab/inspect/differences';
import { decodeBody } from '../wire.ts';
import { actionText } from '../words.ts';
import {
  type FaultType,
  type GuardedWrite,
  type Injection,
  isPendingWrite,
  type PendingWrite,
  RANK,
} from './fault-type.ts';

type Conflict = { readonly type: 'conflict' } & PendingWrite;

export const conflict: FaultType<Conflict> = {
  atWrite: ({ at, write: { isGuarded, subresource }, earlierWrites }) =>
    isGuarded
      ? { fault: { type: 'conflict', at, subresource, earlierWrites }, rank: RANK.medium }
      : undefined,
  whyImpossible: ({ trialCount }) =>
    trialCount === 0
      ? 'conflict: no write of the operator has a resourceVersion as its precondition'
      : undefined,
  inject: (fault, injection) => ({ beforeGuardedWrite: (write) => causeConflict(fault, injection, write) }),
  describe: ({ at }) => `Got a conflict when ${actionText(at)}.`,
  isValid: isPendingWrite,
};

async function causeConflict(fault: Conflict, injection: Injection, write: GuardedWrite): Promise<void> {
  const { request, type, body, precondition } = write;
  if (fault.subresource !== request.subresource) return;
  const isTarget = (object: KubeObject) => injection.idOf(object) === fault.at.object;
  const object = await injection.currentObject(request);
  if (object?.metadata.resourceVersion !== precondition || !isTarget(object)) return;
  const earlier = injection.writes.filter(({ change }) => isTarget(change.object));
  const changesNothing = request.method === 'PUT' && differences(object, decodeBody(body)).length === 0;
  if (earlier.length < fault.earlierWrites || changesNothing || injection.phase !== 'armed') return;
  // Change only `managedFields`, so that there is nothing that an operator could copy to other objects.
  const entry = {
    manager: 'kubelab-crashtest',
    operation: 'Update',
    apiVersion: type.apiVersion,
    fieldsType: 'FieldsV1',
    fieldsV1: { 'f:metadata': { 'f:annotations': { 'f:kubelab.dev/crashtest': {} } } },
  };
  const managedFields = [...(object.metadata.managedFields ?? []), entry];
  const changed =
    (await injection
      .patch(type, object, { metadata: { resourceVersion: precondition, managedFields } })
      .catch(harmless('the fault then does not count as injected'))) ?? object;
  if (changed.metadata.resourceVersion !== precondition) injection.begin('over');
}
