import type { KubeObject } from '@kubelab/api';
import type { ServedResource } from '@kubelab/api/server';
import { ClaimTakenError, type RelatedKeys } from './objects.ts';

/**
 * Assigns values that must be unique in the store: a Service's addresses and node ports. They are reserved in the transaction that stores
 * the object.
 */
export interface Allocator {
  handles(resource: ServedResource): boolean;
  /** Changes `object` in place. `avoid` contains keys that were taken at an earlier attempt. Throws an ApiError if no value is left. */
  allocate(object: KubeObject, old: KubeObject | undefined, avoid: ReadonlySet<string>): RelatedKeys;
  /** The reservations that a deletion releases. */
  release(object: KubeObject): RelatedKeys;
  /** The error if a value that the user has requested is taken; undefined if another one can be tried. */
  refusal(object: KubeObject, taken: ClaimTakenError): Error | undefined;
}

const ATTEMPTS_MAX = 32;

/** Runs `write` with the reservations, and repeats that with other values as long as the chosen ones are taken. */
export async function withAllocation<T>(
  allocator: Allocator | undefined,
  asked: () => KubeObject,
  run: (allocate: (object: KubeObject, old: KubeObject | undefined) => RelatedKeys | undefined) => Promise<T>,
): Promise<T> {
  if (allocator === undefined) return run(() => undefined);
  const avoid = new Set<string>();
  for (;;) {
    try {
      return await run((object, old) => allocator.allocate(object, old, avoid));
    } catch (error) {
      if (!(error instanceof ClaimTakenError)) throw error;
      const refusal = allocator.refusal(asked(), error);
      if (refusal !== undefined || avoid.size >= ATTEMPTS_MAX) throw refusal ?? error;
      avoid.add(error.key);
    }
  }
}
