import type { KubeObject } from '@kubelab/api';
import type { ServedResource } from '@kubelab/api/server';
import { ClaimTakenError, type RelatedKeys } from '../objects/objects.ts';

/**
 * Assigns values that must be unique in the store: a Service's addresses and node ports. They are reserved in
 * the transaction that stores the object.
 */
export interface Allocator {
  handles(resource: ServedResource): boolean;
  /**
   * Allocates values and writes them into `object`. `avoid` contains the keys that an earlier attempt found
   * to be in use. Throws an ApiError if no value is left.
   */
  allocate(object: KubeObject, old: KubeObject | undefined, avoid: ReadonlySet<string>): RelatedKeys;
  /** Returns the reservations to release when the object is deleted. */
  release(object: KubeObject): RelatedKeys;
  /**
   * Handles a value that is already allocated. If the user requested that value, returns the error to report.
   * Otherwise returns undefined, so that another value is tried.
   */
  refusal(object: KubeObject, taken: ClaimTakenError): Error | undefined;
}

const ATTEMPTS_MAX = 32;

/**
 * Calls `run` with a function that allocates values. Retries with other values if the chosen ones are already
 * taken.
 */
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
