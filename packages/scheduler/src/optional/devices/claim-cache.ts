import { objectKey, ResourceClaim } from '@kubelab/api';
import type { InformerFactory } from '@kubelab/client';
import type { AnyClaim } from './core/types.ts';

/**
 * The informer's claims, overlaid with the scheduler's own recent writes. Without the overlay, a device that
 * was just allocated would look free until the watch catches up.
 */
export class ClaimCache {
  readonly #informer;
  readonly #written = new Map<string, AnyClaim>();
  #nextChange = Promise.withResolvers<void>();
  readonly #onChange: () => void;

  constructor(informers: InformerFactory, onChange: () => void) {
    this.#onChange = onChange;
    this.#informer = informers.of(ResourceClaim);
    const seen = (claim: AnyClaim) => {
      const key = objectKey(claim);
      const written = this.#written.get(key);
      if (written !== undefined && !isNewer(written, claim)) this.#written.delete(key);
      this.#changed();
    };
    this.#informer.addHandler({
      onAdd: seen,
      onUpdate: (_, claim) => seen(claim),
      onDelete: (claim) => {
        this.#written.delete(objectKey(claim));
        this.#changed();
      },
    });
  }

  get(key: string): AnyClaim | undefined {
    return this.#written.get(key) ?? this.#informer.get(key);
  }

  list(): readonly AnyClaim[] {
    const others = this.#informer.list().filter((claim) => !this.#written.has(objectKey(claim)));
    return [...others, ...this.#written.values()];
  }

  wrote(claim: AnyClaim): void {
    const key = objectKey(claim);
    const seen = this.#informer.get(key);
    if (seen === undefined || isNewer(claim, seen)) this.#written.set(key, claim);
    this.#changed();
  }

  /** Resolves after the next change of any claim. */
  nextChange(): Promise<void> {
    return this.#nextChange.promise;
  }

  #changed(): void {
    this.#onChange();
    this.#nextChange.resolve();
    this.#nextChange = Promise.withResolvers();
  }
}

function isNewer(a: AnyClaim, b: AnyClaim): boolean {
  return Number(a.metadata.resourceVersion) > Number(b.metadata.resourceVersion);
}
