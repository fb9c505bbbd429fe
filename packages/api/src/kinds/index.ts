import { type NamedResource, qualifiedResource } from '../errors.ts';
import * as kinds from '../generated/kinds.ts';
import type { KindRules, WithRules } from '../kind-rules.ts';
import * as builtIn from './built-in.ts';

type Kinds = typeof kinds;

/**
 * The names of all kinds in the published API. Names with a version, such as `ResourceV1beta2DeviceClass`,
 * are excluded, because all versions of a kind share the same rules.
 */
type BuiltInKind =
  Exclude<keyof Kinds, `${string}V${number}${string}`> | 'EventsV1Event' | 'LifecycleV1alpha1Eviction';

const TYPES: Readonly<Record<BuiltInKind, NamedResource>> = kinds;
const RULES: { readonly [Kind in BuiltInKind]: KindRules<NonNullable<Kinds[Kind]['_type']>> } = builtIn;

const BY_RESOURCE = new Map(
  (Object.keys(RULES) as BuiltInKind[]).map((kind): [string, KindRules] => [
    qualifiedResource(TYPES[kind]),
    RULES[kind],
  ]),
);

/**
 * Returns `rt.rules` if set, and otherwise the rules of the built-in resource with the same name. An unknown
 * resource has no rules.
 */
export function rulesOf(rt: NamedResource & WithRules): KindRules {
  return rt.rules ?? BY_RESOURCE.get(qualifiedResource(rt)) ?? {};
}
