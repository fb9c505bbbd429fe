/** Returns the message of any thrown value. */
export function errorMessage(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  // A SuppressedError, which `using` throws if a block and its cleanup both fail, names neither cause.
  if ('suppressed' in error && 'error' in error)
    return `${errorMessage(error.suppressed)}; also, ${errorMessage(error.error)}`;
  return error.message;
}

/** Returns the result of `read`, or undefined if it throws. Meant for parsers: it would hide I/O errors. */
export function attempt<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    // The caller only wants to know whether the input is valid.
    return undefined;
  }
}

/** Reports whether `error` is a system error with one of these codes. */
export function hasCode(error: unknown, ...codes: readonly string[]): boolean {
  return error instanceof Error && 'code' in error && codes.includes(String(error.code));
}

/**
 * Returns a `catch` handler that turns errors with one of these codes into undefined, and rethrows all
 * others.
 */
export function expecting(...codes: [string, ...string[]]): (error: unknown) => undefined {
  return (error) => {
    if (!hasCode(error, ...codes)) throw error;
  };
}

/**
 * A `catch` handler for a file that may not exist. A file that exists but cannot be read is still an error.
 */
export const ifMissing = expecting('ENOENT');

/** Returns a `catch` handler that discards every error. The argument tells the reader why that is safe. */
export function harmless(_reason: string): () => undefined {
  return () => undefined;
}

/** Returns a `catch` handler that adds the path to a system error. Node omits it once a file is open. */
export function naming(path: string): (error: unknown) => never {
  return (error) => {
    if (error instanceof Error && 'syscall' in error && !('path' in error))
      Object.assign(error, { path, message: `${error.message} '${path}'` });
    throw error;
  };
}
