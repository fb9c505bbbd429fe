import { must, type Random, seededRandom } from '@kubelab/component-base';
import { sha256 } from '../support/test-image.ts';

/** The random choices for one pod. They depend only on the seed and the pod's number. */
export class Dice {
  readonly #random: Random;

  constructor(seed: number, index: number) {
    this.#random = seededRandom(Number.parseInt(sha256(`${seed}/${index}`).slice(0, 8), 16));
  }

  chance(probability: number): boolean {
    return this.#random.float() < probability;
  }

  pick<T>(...items: T[]): T {
    return must(items[this.#random.int(items.length)]);
  }

  /** Keeps each item with this probability. */
  some<T>(probability: number, items: readonly T[]): T[] {
    return items.filter(() => this.chance(probability));
  }

  /** Keeps each field with this probability. */
  fields<T extends object>(probability: number, all: T): Partial<T> {
    return Object.fromEntries(this.some(probability, Object.entries(all))) as Partial<T>;
  }
}
