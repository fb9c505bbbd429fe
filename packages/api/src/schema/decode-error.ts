/** Thrown when a request body cannot be decoded. The message matches upstream's, and is included in the 400 response. */
export class DecodeError extends Error {
  override readonly name = 'DecodeError';
}
