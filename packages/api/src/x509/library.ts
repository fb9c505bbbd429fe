import { createRequire } from 'node:module';
import type * as Library from '@peculiar/x509';
import { errorMessage } from '@kubelab/component-base';
import { DerReader, TAG } from './der.ts';

/**
 * The lazily loaded `@peculiar/x509` module. Sharing it across the process is safe, because it is only a
 * cache.
 */
let library: typeof Library | undefined;

/**
 * Loads `@peculiar/x509` on first use, because that is slow and few labs need it. Validation is synchronous,
 * so it uses `require`.
 */
export function x509Library(): typeof Library {
  if (library !== undefined) return library;
  // The library needs this `Reflect` polyfill at load time.
  createRequire(import.meta.url)('reflect-metadata');
  library = createRequire(import.meta.url)('@peculiar/x509') as typeof Library;
  return library;
}

/**
 * Throws Go's error unless the bytes are exactly one sequence. The library and OpenSSL would ignore trailing
 * data.
 */
export function requireOneSequence(der: Buffer): void {
  const envelope = new DerReader(der);
  envelope.read(TAG.sequence);
  envelope.expectEnd();
}

/**
 * Calls `parse` with the `@peculiar/x509` module, and rethrows its errors with the prefix that Go's
 * `encoding/asn1` uses.
 */
export function parseDer<T>(
  der: Buffer,
  parse: (x509: typeof Library, bytes: Uint8Array<ArrayBuffer>) => T,
): T {
  requireOneSequence(der);
  const x509 = x509Library();
  try {
    return parse(x509, new Uint8Array(der));
  } catch (error) {
    throw new Error(`asn1: structure error: ${errorMessage(error)}`, { cause: error });
  }
}
