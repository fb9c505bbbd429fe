/**
 * Thrown when a request body cannot be decoded. The message matches upstream's, and is included in the 400
 * response.
 */
export class DecodeError extends Error {
  override readonly name = 'DecodeError';
}

/** The error for an integer in a built-in field that kubelab's components would round. */
export function inexactError(value: bigint, field = 'an integer field'): DecodeError {
  return new DecodeError(
    `kubelab cannot store ${value} exactly in ${field}: use a value between -${Number.MAX_SAFE_INTEGER} and ${Number.MAX_SAFE_INTEGER}`,
  );
}
