/**
 * Assigns ids to objects and changes. The ids are the same in every run, even though generated names differ.
 */
import type { KubeObject } from '@kubelab/api';
import { actionOf, type Change, changedFields, type Moment, type Run, signatureOf } from './run.ts';

/** Which object names are stable and which are random, as learned from the baseline runs. */
export interface Naming {
  /** The `Kind/name` of each object that appeared in more than one run. */
  readonly stable: ReadonlySet<string>;
  /** The kinds for which a client generates random names itself, without `generateName`. */
  readonly randomKinds: ReadonlySet<string>;
}

export const NO_NAMING: Naming = { stable: new Set(), randomKinds: new Set() };

const nameOf = ({ kind, metadata }: KubeObject) => `${kind}/${metadata.name}`;

export function learnNaming(runs: readonly Run[]): Naming {
  const named = runs.map(
    ({ initial, changes }) =>
      new Map([...initial, ...changes.map(({ object }) => object)].map((one) => [nameOf(one), one])),
  );
  const stable = recurring(named.flatMap((objects) => [...objects.keys()]));
  const unique = named.map(
    (objects) =>
      new Set(
        [...objects].flatMap(([name, { kind = '', metadata }]) =>
          stable.has(name) || metadata.generateName !== undefined ? [] : [kind],
        ),
      ),
  );
  return { stable, randomKinds: recurring(unique.flatMap((kinds) => [...kinds])) };
}

/** Returns the names that appear more than once. */
function recurring(names: readonly string[]): Set<string> {
  return new Set(
    [...Map.groupBy(names, (name) => name)].flatMap(([name, { length }]) => (length > 1 ? [name] : [])),
  );
}

/**
 * Returns a function that replaces numbers and the given names in an object id with `*`. For example, with
 * the names `one` and `two`, the Secrets `one-tls` and `two-tls` get the same id.
 */
export function generalizing(names: readonly string[]): (id: string) => string {
  const patterns = names.toSorted((a, b) => b.length - a.length).map((name) => RegExp.escape(name));
  const varying = new RegExp(`\\b(${[...patterns, '\\d+'].join('|')})\\b`, 'g');
  return (id) => id.replace(varying, '*');
}

/**
 * Assigns object ids within one run. Objects with generated names share an id if they have the same kind and
 * owner.
 */
export class Names {
  readonly #naming: Naming;
  readonly #ids = new Map<string, string>();
  readonly #counts = new Map<string, number>();
  readonly #moments = new Map<Change, Moment>();
  /** Maps each generated name to its kind. */
  readonly generated = new Map<string, string>();

  constructor(naming: Naming) {
    this.#naming = naming;
  }

  /**
   * Returns an object's id: `Secret db-tls`, `Secret shop/db-tls` outside the default namespace, or
   * `Pod * of Job backup`. The id never changes once it is assigned.
   */
  idOf(object: KubeObject): string {
    return this.#ids.get(object.metadata.uid) ?? this.#assign(object);
  }

  /**
   * Returns the `Moment` that identifies a change across runs. Must be called in the order in which the
   * changes occurred.
   */
  momentOf(change: Change): Moment {
    const known = this.#moments.get(change);
    if (known !== undefined) return known;
    const action = actionOf(change);
    const fields = action === 'update' ? changedFields(change).join(', ') : '';
    const kind = { action, resource: change.resource, object: this.idOf(change.object), fields };
    const moment = { ...kind, nth: (this.#counts.get(signatureOf(kind)) ?? 0) + 1 };
    this.#counts.set(signatureOf(kind), moment.nth);
    this.#moments.set(change, moment);
    return moment;
  }

  #assign(object: KubeObject): string {
    const { kind = '', metadata } = object;
    const { name, namespace = 'default', generateName, ownerReferences = [] } = metadata;
    const isRandomNamespace = this.generated.get(namespace) === 'Namespace';
    const prefix = namespace === 'default' ? '' : `${isRandomNamespace ? '*' : namespace}/`;
    const owner = ownerReferences.find(({ controller }) => controller === true) ?? ownerReferences[0];
    let id = `${kind} ${prefix}${name}`;
    if (this.#isGenerated(kind, name, generateName)) {
      this.generated.set(name, kind);
      id = `${kind} ${prefix}${owner === undefined ? (generateName ?? '') : ''}*`;
      // Use the owner's name instead of its id, because the watch event for the owner may not have arrived
      // yet.
      if (owner !== undefined)
        id += ` of ${owner.kind} ${this.#isStable(owner.kind, owner.name) ? owner.name : '*'}`;
    }
    this.#ids.set(metadata.uid, id);
    return id;
  }

  #isStable(kind: string, name: string): boolean {
    return this.#naming.stable.has(`${kind}/${name}`);
  }

  #isGenerated(kind: string, name: string, generateName: string | undefined): boolean {
    return !this.#isStable(kind, name) && (generateName !== undefined || this.#naming.randomKinds.has(kind));
  }
}
