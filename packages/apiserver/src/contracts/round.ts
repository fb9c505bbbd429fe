import type { KubeObject } from '@kubelab/api';

/**
 * One pass through the mutating plugins. If a webhook or policy changed the object in the first pass, all
 * plugins run a second and final time. An individual webhook or policy is only called again if it has
 * `reinvocationPolicy: IfNeeded` and the object changed after its call.
 */
export class Round {
  isSecond = false;
  #isChanged = false;
  readonly #repeats = new Map<string, Repeats>();

  changed(): void {
    this.#isChanged = true;
  }

  /** Returns the reinvocation state of a plugin that calls webhooks or policies. */
  repeatsOf(plugin: string): Repeats {
    return this.#repeats.getOrInsertComputed(plugin, () => new Repeats(this));
  }

  /** Starts a second pass if the first pass changed the object. Returns whether it started one. */
  beginSecond(): boolean {
    if (this.isSecond || !this.#isChanged) return false;
    this.isSecond = true;
    return true;
  }
}

/**
 * Decides which webhooks or policies are reinvoked in the second pass: those with
 * `reinvocationPolicy: IfNeeded`, if the object changed after their call.
 */
export class Repeats {
  readonly #round: Round;
  /** The webhooks or policies that have been called since the object last changed. */
  readonly #called = new Set<string>();
  readonly #due = new Set<string>();
  #last: string | undefined;

  constructor(round: Round) {
    this.#round = round;
  }

  /**
   * Called before the first webhook or policy of a pass. Other plugins may have changed the object since the
   * previous pass.
   */
  begin(object: KubeObject | undefined): void {
    if (this.#round.isSecond && this.#called.size > 0 && this.#last !== JSON.stringify(object))
      this.#moveToDue();
  }

  end(object: KubeObject | undefined): void {
    if (!this.#round.isSecond && this.#called.size > 0) this.#last = JSON.stringify(object);
  }

  isSkipped(id: string): boolean {
    return this.#round.isSecond && !this.#due.has(id);
  }

  called(id: string, result: { readonly isChanged: boolean; readonly policy: string | undefined }): void {
    if (result.isChanged) {
      this.#moveToDue();
      this.#round.changed();
    }
    if (result.policy === 'IfNeeded') this.#called.add(id);
  }

  #moveToDue(): void {
    for (const id of this.#called) this.#due.add(id);
    this.#called.clear();
  }
}
