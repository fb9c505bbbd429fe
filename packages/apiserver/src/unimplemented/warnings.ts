/**
 * Finds the fields of an object that kubelab does not implement. Visits only the parts of the object that can
 * contain such a field.
 */
import { type KubeObject, semanticEqual } from '@kubelab/api';
import { definitionOf, everyResource, type Field, type ServedResource } from '@kubelab/api/server';
import { storedVersionOf, toStoredVersion } from '../versions/built-in.ts';
import { conditionText, type Gap, GAPS } from './gaps.ts';

type Fields = Readonly<Record<string, unknown>>;

/** The fields of a definition that are unimplemented, or that can contain an unimplemented field. */
type Plan = ReadonlyMap<string, Step>;
interface Step {
  readonly type: Field['type'];
  readonly gaps: readonly Gap[];
  readonly nested: Plan | undefined;
}

const BUILT_IN = new Set(everyResource.map(({ schema }) => schema));

export class GapWarnings {
  readonly #gaps = GAPS.filter(({ isEventOnly }) => !isEventOnly);
  /** The fields to check, by schema definition name. */
  readonly #plans = new Map<string, Plan>();
  /**
   * The fields to check for each kind, keyed by definition name. All versions of a kind use the fields of its
   * storage version.
   */
  readonly #kinds = new Map<string, Plan>();

  /**
   * Returns warnings for the object's unimplemented fields. An update only warns about the fields that it
   * sets or changes.
   */
  of(resource: ServedResource, object: KubeObject, old?: KubeObject): string[] {
    if (!BUILT_IN.has(resource.schema)) return [];
    const plan = this.#kinds.getOrInsertComputed(resource.schema, () =>
      this.#planFor(storedVersionOf(resource).schema),
    );
    if (plan.size === 0) return [];
    const gapsOf = (one: KubeObject) => {
      const found = new Map<string, unknown>();
      collect(plan, resource.conversion ? toStoredVersion(resource, structuredClone(one)) : one, '', found);
      return found;
    };
    const found = gapsOf(object);
    if (found.size === 0) return [];
    const before = old && gapsOf(old);
    return [...found.keys()].filter(
      (text) => !before?.has(text) || !semanticEqual(before.get(text), found.get(text)),
    );
  }

  #planFor(type: string): Plan {
    const known = this.#plans.get(type);
    if (known !== undefined) return known;
    const plan = new Map<string, Step>();
    this.#plans.set(type, plan); // Cache the plan early, because the schema type of a CRD is recursive.
    for (const [name, field] of definitionOf(type).fields) {
      if (name === 'status') continue;
      const gaps = this.#gaps.filter(({ types, fields }) => types.includes(type) && fields.includes(name));
      const { ref } = field.items ?? field;
      const nested = ref === undefined ? undefined : this.#planFor(ref);
      if (gaps.length > 0 || nested?.size) plan.set(name, { type: field.type, gaps, nested });
    }
    return plan;
  }
}

/** Adds each warning to `found`, with the value of its field. */
function collect(plan: Plan, object: object, prefix: string, found: Map<string, unknown>): void {
  for (const name in object) {
    const step = plan.get(name);
    const value = (object as Fields)[name];
    if (step === undefined || value === undefined || value === null) continue;
    const { type, gaps, nested } = step;
    const path = prefix + name;
    const gap = gaps.find(({ when }) => when?.matches(value, object as Fields) ?? true);
    if (gap !== undefined && !isEmpty(value)) found.set(`${path}: ${warningText(gap)}`, value);
    if (!nested?.size) continue;
    if (type === 'object') collect(nested, value, `${path}.`, found);
    else for (const [key, item] of Object.entries(value)) collect(nested, item, `${path}[${key}].`, found);
  }
}

/**
 * Reports whether a value is an empty string, object or list. Helm charts often set `windowsOptions: {}` or
 * `mountOptions: []`, which have no effect.
 */
function isEmpty(value: unknown): boolean {
  return value === '' || (typeof value === 'object' && Object.keys(value as object).length === 0);
}

function warningText(gap: Gap): string {
  return `kubelab does not implement this field${conditionText(gap)}; ${gap.instead}`;
}
