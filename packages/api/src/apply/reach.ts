/**
 * The fields that can be owned through each endpoint. A manager cannot own a field that the server resets
 * after its request.
 */
import type { NamedResource } from '../errors.ts';
import type { WithRules } from '../kind-rules.ts';
import { rulesOf } from '../kinds/index.ts';
import { difference, emptySet, type FieldSet } from './field-set.ts';

interface Resource extends NamedResource, WithRules {
  readonly hasStatus: boolean;
}

/**
 * Returns the paths of the fields that the server resets in a write to `subresource`. An empty `subresource`
 * means the main resource.
 */
export function resetFields(resource: Resource, subresource: string): readonly string[] {
  const { resetFields: ofKind, statusIgnores = [] } = rulesOf(resource);
  if (ofKind?.[subresource] !== undefined) return ofKind[subresource];
  if (subresource === 'status') return ['spec', ...statusIgnores.map((field) => `metadata.${field}`)];
  return resource.hasStatus && (subresource === '' || subresource === 'finalize') ? ['status'] : [];
}

/** Returns the part of `set` that can be owned through `subresource`. */
export function withinReach(set: FieldSet, resource: Resource, subresource: string): FieldSet {
  const reset = resetFields(resource, subresource);
  return reset.reduce((left, path) => difference(left, branchAt(left, path.split('.'))), set);
}

function branchAt(set: FieldSet, [name, ...rest]: readonly string[]): FieldSet {
  if (name === undefined) return set;
  const child = set.children.get(`f:${name}`);
  return child === undefined
    ? emptySet()
    : { isMember: false, children: new Map([[`f:${name}`, branchAt(child, rest)]]) };
}
