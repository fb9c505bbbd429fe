import { hasCause, ignoring, type KubeObject, type NewMeta, type ResourceType } from '@kubelab/api';
import type { DeleteOptions, KubeClient } from '@kubelab/client';
import { refOf, type Cached } from './objects.ts';

/**
 * Runs the request, and returns undefined if it fails with NotFound. A missing object is often the desired
 * result.
 */
export async function ifThere<T>(request: () => Promise<T>): Promise<T | undefined> {
  return request().catch(ignoring('NotFound'));
}

/**
 * Runs `create`, and returns undefined if it fails with AlreadyExists. If the object's name is derived from
 * its content, that error means that an earlier reconcile created the object and the cache is stale.
 */
export async function ifFree<T>(create: () => Promise<T>): Promise<T | undefined> {
  return create().catch(ignoring('AlreadyExists'));
}

/**
 * Patches an object or its status, with its uid and resourceVersion as preconditions. Throws Conflict if it
 * has changed.
 */
export function patchSeen<T extends KubeObject>(
  client: KubeClient,
  type: ResourceType<T>,
  object: Cached<KubeObject>,
  changes: { readonly metadata?: Cached<NewMeta>; readonly spec?: object; readonly status?: object },
): Promise<T> {
  const { uid, resourceVersion } = object.metadata;
  const patch = { ...changes, metadata: { uid, resourceVersion, ...changes.metadata } };
  return client.patch(type, refOf(object), patch, {
    type: 'merge',
    ...(changes.status && { subresource: 'status' }),
  });
}

/**
 * Deletes an object with its uid and resourceVersion as preconditions. Throws Conflict if the object has
 * changed, so that the caller can decide again. Returns false if the object was already gone.
 */
export async function deleteSeen<T extends KubeObject>(
  client: KubeClient,
  type: ResourceType<T>,
  object: Cached<KubeObject>,
  options: Omit<DeleteOptions, 'preconditions'> = {},
): Promise<boolean> {
  const { uid, resourceVersion } = object.metadata;
  const preconditions = { uid, resourceVersion };
  const deletion = client.delete(type, refOf(object), { ...options, preconditions });
  return (await deletion.then(() => true, ignoring('NotFound'))) ?? false;
}

/**
 * Reports whether the error means that the namespace is being deleted. Objects cannot be created in such a
 * namespace, and are no longer needed.
 */
export function isNamespaceTerminating(error: unknown): boolean {
  return hasCause(error, 'NamespaceTerminating');
}
