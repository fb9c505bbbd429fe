/** Translates field ownership between an object and its Scale, which only has the replica count. */
import type { ManagedFieldsEntry } from '../generated/types.ts';
import type { KubeObject } from '../meta.ts';
import type { ServedResource } from '../scheme.ts';
import { difference, type FieldSet, fromFieldsV1, intersection, isEmpty } from './field-set.ts';
import { isSameOwner, type Owner, readOwners, writeOwners } from './managed-fields.ts';

type Entries = readonly ManagedFieldsEntry[] | undefined;

const IN_SCALE = fromFieldsV1({ 'f:spec': { 'f:replicas': {} } });

/** Returns the set that has only the path of the replica count. */
function replicasOf({ rules }: ServedResource): FieldSet {
  const object = { spec: {} } as KubeObject & { spec: object };
  rules.scale?.write(object, 1);
  const asFields = (value: unknown): object =>
    Object.fromEntries(Object.entries(value as object).map(([name, item]) => [`f:${name}`, asFields(item)]));
  return fromFieldsV1(asFields(object));
}

const owns = ({ fields }: Owner, field: FieldSet) => !isEmpty(intersection(fields, field));

/** Returns the managed fields of an object's Scale: one entry for each manager of the replica count. */
export function ownersOfScale(resource: ServedResource, entries: Entries): ManagedFieldsEntry[] {
  const replicas = replicasOf(resource);
  const owners = readOwners(entries).filter((owner) => owns(owner, replicas));
  return writeOwners(owners.map((owner) => ({ ...owner, apiVersion: 'autoscaling/v1', fields: IN_SCALE })));
}

/**
 * Returns an object's managed fields after a write to its Scale. `ofScale` lists the new managers of the
 * replica count.
 */
export function ownersAfterScale(
  resource: ServedResource,
  entries: Entries,
  ofScale: Entries,
): ManagedFieldsEntry[] {
  const replicas = replicasOf(resource);
  const now = readOwners(ofScale).filter((owner) => owns(owner, IN_SCALE));
  const stored = readOwners(entries);
  const before = stored.map((owner) =>
    now.some((other) => isSameOwner(owner, other))
      ? owner
      : { ...owner, fields: difference(owner.fields, replicas) },
  );
  const added = now.filter((owner) => !stored.some((other) => isSameOwner(owner, other)));
  const { apiVersion } = resource;
  // As in upstream, a new entry for the scale subresource has no time.
  return writeOwners([
    ...before,
    ...added.map((owner) => ({ ...owner, apiVersion, time: undefined, fields: replicas })),
  ]);
}
