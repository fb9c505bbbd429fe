import { createRequire } from 'node:module';
import { isDeepStrictEqual } from 'node:util';
import type * as Rfc6902 from 'rfc6902';
import { errors } from '../errors.ts';
import { isObject } from '../schema/index.ts';
import { unprocessablePatch } from './patch-error.ts';

const OPERATIONS_MAX = 10_000;
/**
 * Each `copy` operation can double the size of a document, so the copied bytes are limited, as in upstream.
 */
const COPIED_BYTES_MAX = 3 * 1024 * 1024;

/** The lazily loaded `rfc6902` module. Sharing it across the process is safe, because it is only a cache. */
let library: typeof Rfc6902 | undefined;

function rfc6902(): typeof Rfc6902 {
  library ??= createRequire(import.meta.url)('rfc6902') as typeof Rfc6902;
  return library;
}

/**
 * Applies an RFC 6902 patch to a copy of the object. Throws an ApiError with status 400 if the patch is
 * malformed, 413 if it has too many operations, or 422 if it cannot be applied.
 */
export function jsonPatch<T>(object: T, operations: unknown): T {
  if (!Array.isArray(operations) || !operations.every(isObject))
    throw errors.badRequest('Invalid JSON Patch');
  if (operations.length > OPERATIONS_MAX) {
    const limit = `The allowed maximum operations in a JSON patch is ${OPERATIONS_MAX}`;
    throw errors.requestEntityTooLarge(`${limit}, got ${operations.length}`);
  }
  const document = { root: structuredClone(object) };
  let copiedBytes = 0;
  for (const given of operations) {
    if (!isOperation(given))
      throw unprocessablePatch(`not a valid JSON Patch operation: ${JSON.stringify(given)}`);
    const operation = withValue(document.root, given);
    if (operation.op === 'copy') {
      copiedBytes += sizeOf(rfc6902().Pointer.fromJSON(operation.from).get(document.root));
      if (copiedBytes > COPIED_BYTES_MAX)
        throw unprocessablePatch('unable to copy: accumulated size is too large');
    }
    if (operation.op === 'test') testOne(document.root, operation);
    else if (operation.op === 'replace' && !hasMember(document.root, operation.path))
      applyOne(document, { ...operation, op: 'add' });
    else applyOne(document, operation);
  }
  return document.root;
}

/**
 * Defaults an operation's missing `value` to null, as upstream does, because Go clients omit empty values.
 * Copying a missing property also yields null.
 */
function withValue(root: unknown, operation: Rfc6902.Operation): Rfc6902.Operation {
  const { op, path } = operation;
  if (op === 'copy' && !hasMember(root, operation.from)) return { op: 'add', path, value: null };
  if (op !== 'add' && op !== 'replace') return operation;
  return { op, path, value: (operation.value ?? null) as unknown };
}

/**
 * Returns false only if the path's parent object exists but lacks the final property. A `replace` operation
 * then creates the property. RFC 6902 forbids this, but Kubernetes allows it, and clients rely on it to set
 * annotations.
 */
function hasMember(root: unknown, path: string): boolean {
  const { parent, value } = rfc6902().Pointer.fromJSON(path).evaluate(root);
  return value !== undefined || typeof parent !== 'object' || parent === null || Array.isArray(parent);
}

/**
 * Runs a `test` operation with a plain deep-equality check. The library's version computes a diff of lists,
 * which takes quadratic time.
 */
function testOne(root: unknown, { path, value }: Rfc6902.TestOperation): void {
  const actual: unknown = rfc6902().Pointer.fromJSON(path).get(root);
  // Kubernetes treats a missing JSON property the same as a null one.
  if (!isDeepStrictEqual(actual ?? null, value ?? null))
    throw unprocessablePatch(new FailedTest(`testing value ${path} failed`));
}

class FailedTest extends Error {}

/** Whether the `cause` of a `jsonPatch` error is a failed `test` operation. */
export function isFailedTest(cause: unknown): boolean {
  return cause instanceof FailedTest;
}

/**
 * Applies one operation. `document` wraps the object in a `root` property, so that an operation with an empty
 * path can replace the whole object.
 */
function applyOne(document: object, operation: Rfc6902.Operation): void {
  const rooted = { ...operation, path: `/root${operation.path}` };
  if ('from' in rooted) rooted.from = `/root${rooted.from}`;
  let error: Error | null = null;
  try {
    [error = null] = rfc6902().applyPatch(document, [rooted]);
  } catch (thrown) {
    error = thrown instanceof Error ? thrown : new Error(String(thrown));
  }
  if (error === null) return;
  const why = error.message.replace(' /root', ' ');
  throw unprocessablePatch(`${operation.op} operation does not apply: ${why}`);
}

function sizeOf(value: unknown): number {
  return value === undefined ? 0 : JSON.stringify(value).length;
}

const OPERATIONS = new Set(['add', 'remove', 'replace', 'move', 'copy', 'test']);

function isOperation(value: unknown): value is Rfc6902.Operation {
  if (typeof value !== 'object' || value === null) return false;
  const { op, path, from } = value as Record<string, unknown>;
  if (typeof op !== 'string' || !OPERATIONS.has(op) || !isPointer(path)) return false;
  return op === 'move' || op === 'copy' ? isPointer(from) : true;
}

/**
 * API-1: returns whether the value is a JSON pointer without a `__proto__` segment, so that a patch cannot
 * reach a prototype.
 */
function isPointer(value: unknown): value is string {
  if (typeof value !== 'string' || (value !== '' && !value.startsWith('/'))) return false;
  return !value.split('/').includes('__proto__');
}
