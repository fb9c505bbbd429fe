import type { KubeObject } from '@kubelab/api';

/**
 * One of at most two passes through the mutating plugins. If a webhook or policy has changed the object in the first pass, all plugins run
 * again. Webhooks and policies only do if they ask for it, and if others have changed the object after them.
 */
export class Round {
  isSecond = false;
  #isChanged = false;
  readonly #repeats = new Map<string, Repeats>();

  changed(): void {
    this.#isChanged = true;
  }

  /** What a plugin that calls webhooks or policies knows from its first pass. */
  repeatsOf(plugin: string): Repeats {
    const known = this.#repeats.get(plugin) ?? new Repeats(this);
    this.#repeats.set(plugin, known);
    return known;
  }

  /** Starts a second pass and returns true, if one is needed. */
  beginSecond(): boolean {
    if (this.isSecond || !this.#isChanged) return false;
    this.isSecond = true;
    return true;
  }
}

/**
 * Decides which webhooks, or which policies, are called again in the second pass: those that ask for it, if the object has changed after
 * them.
 */
export class Repeats {
  readonly #round: Round;
  /** Called since the last change. */
  readonly #called = new Set<string>();
  readonly #due = new Set<string>();
  #last: string | undefined;

  constructor(round: Round) {
    this.#round = round;
  }

  /** Called before the first webhook or policy of a pass. In between, other plugins may have changed the object. */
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
