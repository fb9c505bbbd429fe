import { ignoring, isStatus } from '@kubelab/api';
import type { KubeClient } from '@kubelab/client';
import { errorMessage } from '@kubelab/component-base';
import { compareText } from '@kubelab/component-base/text';
import type { Discovery, ServedType } from '../shared/discovery.ts';
import type { ContentReport, Remaining } from './plan.ts';

const PARALLEL_RESOURCES = 8;

/**
 * Deletes everything in the namespace, resource by resource, and reports what is left. Other resources are
 * only deleted once all pods are gone, because terminating pods still need their Secrets, ConfigMaps and
 * policies (NS-3).
 */
export async function deleteContent(
  client: KubeClient,
  namespace: string,
  discovery: Discovery,
): Promise<ContentReport> {
  const isPods = ({ group, resource }: ServedType) => group === '' && resource === 'pods';
  const all = discovery.resources.filter(holdsContent);
  const pods = await deleteResources(client, namespace, all.filter(isPods));
  const isWaiting = pods.remaining.length > 0 || pods.deleteErrors.length > 0;
  const others = all.filter((type) => !isPods(type));
  const rest = isWaiting ? pods : await deleteResources(client, namespace, others);
  return { ...rest, discoveryFailures: discovery.failures };
}

async function deleteResources(
  client: KubeClient,
  namespace: string,
  types: readonly ServedType[],
): Promise<Omit<ContentReport, 'discoveryFailures'>> {
  const queue = [...types];
  const remaining: Remaining[] = [];
  const deleteErrors: string[] = [];
  const notServed: ServedType[] = [];
  const work = async (): Promise<void> => {
    for (let type = queue.shift(); type !== undefined; type = queue.shift()) {
      try {
        const left = await deleteAllOf(client, namespace, type);
        if (left !== undefined) remaining.push(left);
      } catch (error) {
        if (isStatus(error, 'NotFound')) notServed.push(type);
        if (isStatus(error, 'NotFound', 'MethodNotAllowed')) continue;
        deleteErrors.push(`${resourceName(type)}: ${errorMessage(error)}`);
      }
    }
  };
  await Promise.all(Array.from({ length: PARALLEL_RESOURCES }, work));
  remaining.sort((a, b) => compareText(a.resource, b.resource));
  return { remaining, deleteErrors: deleteErrors.sort(), notServed };
}

function holdsContent(type: ServedType): boolean {
  return type.namespaced && type.verbs.has('list') && type.verbs.has('delete');
}

/**
 * Deletes all objects of one resource in the namespace. Returns what remains, or undefined if nothing does. A
 * resource without objects costs only one list request.
 */
async function deleteAllOf(
  client: KubeClient,
  namespace: string,
  type: ServedType,
): Promise<Remaining | undefined> {
  const before = await client.list(type, { namespace });
  if (before.items.length === 0) return undefined;
  const fresh = before.items.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
  if (fresh.length > 0 && type.verbs.has('deletecollection')) {
    await client.deleteCollection(type, { namespace });
  } else {
    for (const { metadata } of fresh) {
      const ref = { namespace, name: metadata.name };
      await client
        .delete(type, ref, {
          propagationPolicy: 'Background',
          preconditions: { uid: metadata.uid },
        })
        .catch(ignoring('NotFound'));
    }
  }
  const { items } = fresh.length === 0 ? before : await client.list(type, { namespace });
  if (items.length === 0) return undefined;
  const finalizers = items.flatMap(({ metadata }) => metadata.finalizers ?? []);
  return { resource: resourceName(type), count: items.length, finalizers };
}

function resourceName({ group, resource }: ServedType): string {
  return `${resource}.${group}`;
}
