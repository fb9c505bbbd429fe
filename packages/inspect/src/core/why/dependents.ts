/** Finds the objects whose ownerReferences point to a given object. */
import type { AnyObject, Subject } from './facts.ts';
import { CLAIMS, INGRESSES, type Kind, PODS, SERVICES, WORKLOADS } from './kinds.ts';
import { type Lookup, subjectOf } from './rules.ts';

/**
 * The built-in kinds that operators create and that can have problems. Workloads come first, because a
 * problem with a workload explains problems with the other kinds.
 */
const USUAL = [...WORKLOADS, PODS, CLAIMS, SERVICES, INGRESSES];

export function isBuiltIn({ group }: Kind): boolean {
  return !group.includes('.') || /^(?!gateway\.|snapshot\.)[\w.]+\.k8s\.io$/.test(group);
}

/**
 * Finds an object's dependents by listing each kind, because the API has no index of owners. If `breadth` is
 * `likely`, only the kinds in `USUAL` are listed for a built-in owner. For an owner that is a custom
 * resource, `likely` also covers custom resources, HorizontalPodAutoscalers, PodDisruptionBudgets and
 * PersistentVolumes.
 */
export async function dependentsOf(
  owner: AnyObject,
  look: Lookup,
  breadth: 'likely' | 'all',
): Promise<{ subject: Subject; object: AnyObject }[]> {
  const { uid, namespace } = owner.metadata;
  const discovered = breadth === 'likely' && isBuiltIn(look.subject) ? [] : await look.resources();
  const further = discovered.filter(
    (each) =>
      each.verbs.includes('list') &&
      each.verbs.includes('delete') &&
      each.kind !== 'Event' &&
      (each.namespaced || namespace === undefined) &&
      !USUAL.some(({ group, resource }) => group === each.group && resource === each.resource) &&
      (breadth === 'all' ||
        !isBuiltIn(each) ||
        /^(HorizontalPodAutoscaler|PodDisruptionBudget|PersistentVolume)$/.test(each.kind)),
  );
  const lists = await Promise.all(
    [...USUAL, ...further].map(async (kind) =>
      ((await look.optional(look.list(kind))) ?? [])
        .filter(({ metadata }) => metadata.ownerReferences?.some((reference) => reference.uid === uid))
        .map((object) => ({ subject: subjectOf(kind, object), object })),
    ),
  );
  return lists.flat();
}
