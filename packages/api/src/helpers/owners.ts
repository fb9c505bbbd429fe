/** Helpers for owner references, which link an object to the objects that created or manage it. */
import type { OwnerReference } from '../generated/types.ts';
import type { ResourceType } from '../meta.ts';
import type { DeepReadonly } from './deep-readonly.ts';

interface Owned {
  readonly metadata: { readonly ownerReferences?: readonly DeepReadonly<OwnerReference>[] | undefined };
}

interface Owner {
  readonly metadata: { readonly name: string; readonly uid: string };
}

export function controllerOf<R extends { readonly controller?: boolean | undefined }>(object: {
  readonly metadata: { readonly ownerReferences?: readonly R[] | undefined };
}): R | undefined {
  return object.metadata.ownerReferences?.find((owner) => owner.controller === true);
}

export function isControlledBy(object: Owned, owner: Owner): boolean {
  return controllerOf(object)?.uid === owner.metadata.uid;
}

/** Builds the owner reference that a controller adds to the objects that it creates. */
export function newControllerRef(
  owner: Owner,
  type: Pick<ResourceType, 'apiVersion' | 'kind'>,
): OwnerReference {
  const { name, uid } = owner.metadata;
  return {
    apiVersion: type.apiVersion,
    kind: type.kind,
    name,
    uid,
    controller: true,
    blockOwnerDeletion: true,
  };
}
