/**
 * Pure checks for a claim's constraints, which require its devices to have matching or distinct values for an
 * attribute. An attribute can be a list. Matching devices must then have a value in common, and distinct
 * devices must have none.
 */
import type { DeepReadonly, DeviceAttribute, DeviceConstraint } from '@kubelab/api';
import type { Candidate } from './types.ts';

export class Constraint {
  readonly #requests: readonly string[];
  readonly #attribute: string;
  readonly #isDistinct: boolean;
  /** The values of `#attribute` for each device that has been chosen so far. */
  readonly #values: ReadonlySet<string>[] = [];

  constructor(constraint: DeepReadonly<DeviceConstraint>) {
    const { requests = [], matchAttribute, distinctAttribute } = constraint;
    this.#requests = requests;
    this.#attribute = matchAttribute ?? distinctAttribute ?? '';
    this.#isDistinct = matchAttribute === undefined;
  }

  /**
   * Adds the device if the constraint allows it. `name` is the name of the request, or `request/alternative`.
   */
  add(name: string, candidate: Candidate): boolean {
    if (!this.#concerns(name)) return true;
    const attribute = attributeOf(candidate, this.#attribute);
    if (attribute === undefined) return false;

    const values = valuesOf(attribute);
    const isAllowed = this.#isDistinct
      ? this.#values.every((others) => others.isDisjointFrom(values))
      : values.values().some((value) => this.#values.every((others) => others.has(value)));
    if (!isAllowed) return false;
    this.#values.push(values);
    return true;
  }

  /** Undoes the last `add`. */
  remove(name: string): void {
    if (this.#concerns(name)) this.#values.pop();
  }

  #concerns(name: string): boolean {
    const request = name.split('/')[0] ?? '';
    return this.#requests.length === 0 || this.#requests.includes(request) || this.#requests.includes(name);
  }
}

/**
 * Looks up a device attribute such as `gpu.example.com/model`. The device may omit the prefix for its own
 * driver's attributes.
 */
function attributeOf({ device, slice }: Candidate, name: string): DeepReadonly<DeviceAttribute> | undefined {
  const slash = name.indexOf('/');
  const isOwn = name.slice(0, slash) === slice.spec.driver;
  return device.attributes?.[name] ?? (isOwn ? device.attributes?.[name.slice(slash + 1)] : undefined);
}

/** Returns the values with their type, so that 1 and "1" differ. A version's build metadata is ignored. */
function valuesOf(attribute: DeepReadonly<DeviceAttribute>): ReadonlySet<string> {
  const { int, ints, bool, bools, string, strings, version, versions } = attribute;
  const plain = [int ?? bool ?? string ?? ints ?? bools ?? strings ?? []].flat();
  return new Set([
    ...plain.map((value) => `${typeof value} ${value}`),
    ...[version ?? versions ?? []].flat().map((value) => `version ${value.split('+')[0]}`),
  ]);
}
