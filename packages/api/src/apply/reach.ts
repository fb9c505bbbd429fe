/** The fields that can be owned through each endpoint. A manager cannot own a field that the server resets after its request. */
import type { NamedResource } from '../errors.ts';
import type { WithRules } from '../kind-rules.ts';
import { rulesOf } from '../kinds/index.ts';
import { difference, type FieldSet } from './field-set.ts';

interface Resource extends NamedResource, WithRules {
  readonly hasStatus: boolean;
}

/** The only paths that can be owned through `/resize`. `*` stands for each element of a list. */
const RESIZED = ['containers', 'initContainers']
  .flatMap((list) => [`spec.${list}.*.resources`, `spec.${list}.*.resizePolicy`])
  .concat('spec.resources');

/** Returns the paths of the fields that the server resets in a write to `subresource`. An empty `subresource` means the main resource. */
export function resetFields(resource: Resource, subresource: string): readonly string[] {
  const { resetFields: ofKind, statusIgnores = [] } = rulesOf(resource);
  if (ofKind?.[subresource] !== undefined) return ofKind[subresource];
  if (subresource === 'status') return ['spec', ...statusIgnores.map((field) => `metadata.${field}`)];
  return resource.hasStatus ? ['status'] : [];
}

/** Returns the part of `set` that can be owned through `subresource`. */
export function withinReach(set: FieldSet, resource: Resource, subresource: string): FieldSet {
  if (subresource === 'resize')
    return branchesAt(
      set,
      RESIZED.map((path) => path.split('.')),
      true,
    );
  const reset = resetFields(resource, subresource).map((path) => path.split('.'));
  return difference(set, branchesAt(set, reset, false));
}

/** Returns the branches of `set` at `paths`. With `keepsParents`, the members on the way to these branches are included. */
function branchesAt(set: FieldSet, paths: readonly (readonly string[])[], keepsParents: boolean): FieldSet {
  if (paths.some((path) => path.length === 0)) return set;
  const children = new Map<string, FieldSet>();
  for (const [element, child] of set.children) {
    const below = paths
      .filter(([name]) => name === '*' || element === `f:${name}`)
      .map((path) => path.slice(1));
    const branches = below.length === 0 ? undefined : branchesAt(child, below, keepsParents);
    if (branches !== undefined && (branches.isMember || branches.children.size > 0))
      children.set(element, branches);
  }
  return { isMember: keepsParents && set.isMember, children };
}
