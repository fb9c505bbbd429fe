/** The fields that can be written through each endpoint. A manager cannot own a field that its request could not have set. */
import type { NamedResource } from '../errors.ts';
import type { WithRules } from '../kind-rules.ts';
import { rulesOf } from '../kinds/index.ts';
import { childOf, difference, emptySet, type FieldSet } from './field-set.ts';

interface Resource extends NamedResource, WithRules {
  readonly hasStatus: boolean;
}

const METADATA = ['f:metadata'];
/** The paths that each subresource can write. */
const REACHED: Readonly<Record<string, readonly (readonly string[])[]>> = {
  status: [['f:status'], METADATA],
  approval: [['f:status', 'f:conditions'], METADATA],
  ephemeralcontainers: [['f:spec', 'f:ephemeralContainers'], METADATA],
  finalize: [['f:spec', 'f:finalizers'], METADATA],
  resize: [['f:spec', 'f:containers'], ['f:spec', 'f:initContainers'], METADATA],
};

/** Returns the part of `set` that can be written through `subresource`. An empty `subresource` means the main resource. */
export function withinReach(set: FieldSet, resource: Resource, subresource: string): FieldSet {
  const paths = REACHED[subresource];
  if (paths === undefined) return resource.hasStatus ? without(set, ['f:status']) : set;
  const kept = emptySet();
  for (const path of paths) graft(set, kept, path);
  if (subresource !== 'status') return kept;
  const ignored = rulesOf(resource).statusIgnores ?? [];
  return ignored.reduce((left, field) => without(left, ['f:metadata', `f:${field}`]), kept);
}

/** Copies the branch of `from` at `path` into `to`. */
function graft(from: FieldSet, to: FieldSet, path: readonly string[]): void {
  const [element = '', ...rest] = path;
  const child = from.children.get(element);
  if (child === undefined) return;
  if (rest.length === 0) to.children.set(element, child);
  else graft(child, childOf(to, element), rest);
}

function without(set: FieldSet, path: readonly string[]): FieldSet {
  const gone = emptySet();
  graft(set, gone, path);
  return gone.children.size === 0 ? set : difference(set, gone);
}
