/**
 * Pure checks for a claim's constraints, which require its devices to have matching or distinct values for an
 * attribute.
 */
import type { DeepReadonly, DeviceConstraint } from '@kubelab/api';
import type { Candidate } from './types.ts';

export class Constraint {
  readonly #requests: readonly string[];
  readonly #attribute: string;
  readonly #isDistinct: boolean;
  /** The value of `#attribute` for each device that has been chosen so far. */
  readonly #values: string[] = [];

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
    const value = attributeOf(candidate, this.#attribute);
    if (value === undefined) return false;
    const isKnown = this.#values.includes(value);
    if (this.#values.length > 0 && isKnown === this.#isDistinct) return false;
    this.#values.push(value);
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
function attributeOf({ device, slice }: Candidate, name: string): string | undefined {
  const slash = name.indexOf('/');
  const isOwn = name.slice(0, slash) === slice.spec.driver;
  const attribute =
    device.attributes?.[name] ?? (isOwn ? device.attributes?.[name.slice(slash + 1)] : undefined);
  return attribute === undefined ? undefined : JSON.stringify(attribute);
}
