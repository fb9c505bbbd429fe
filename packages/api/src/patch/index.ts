/** Parses PATCH bodies and applies them to objects. */
import { attempt } from '@kubelab/component-base';
import { type Decoded, conformObject } from '../codec/index.ts';
import { type Parsed, parseJson, withOddLiterals } from '../codec/json.ts';
import { decodeYamlText } from '../codec/text.ts';
import { parseYaml } from '../codec/yaml.ts';
import { errors } from '../errors.ts';
import { rulesOf } from '../kinds/index.ts';
import { parseGroupVersion } from '../meta.ts';
import { asSerialized, checkIntegerLiterals, DecodeError, isObject } from '../schema/index.ts';
import { STRICT_ERRORS_MAX } from '../schema/conform.ts';
import { kindFor, type ServedResource } from '../scheme.ts';
import { jsonPatch } from './json-patch.ts';
import { mergePatch } from './merge-patch.ts';
import { invalidPatch } from './patch-error.ts';
import { strategicMergePatch } from './strategic-merge.ts';

export { isFailedTest, jsonPatch } from './json-patch.ts';
export { mergePatch } from './merge-patch.ts';
export { invalidPatch } from './patch-error.ts';
export { strategicMergePatch } from './strategic-merge.ts';

export type PatchKind = 'json' | 'merge' | 'strategic' | 'apply';

const KIND_OF_TYPE = new Map<string, PatchKind>([
  ['application/json-patch+json', 'json'],
  ['application/merge-patch+json', 'merge'],
  ['application/strategic-merge-patch+json', 'strategic'],
  ['application/apply-patch+yaml', 'apply'],
]);

export const PATCH_TYPES: readonly string[] = [...KIND_OF_TYPE.keys()];

export interface Patch {
  readonly kind: PatchKind;
  /** The parsed body: a list of operations for `json`, an object otherwise. */
  readonly value: unknown;
  /** The text of the body, for messages. */
  readonly text: string;
  /**
   * Messages about duplicate fields, and about unknown fields of JSON patch operations, such as
   * `duplicate field "spec.replicas"`.
   */
  readonly duplicates: readonly string[];
}

/**
 * Parses a PATCH body. Throws an ApiError with status 415 for an unsupported content type, or 400 for a
 * malformed body.
 */
export function parsePatch(body: Uint8Array, contentType: string | undefined): Patch {
  const kind = KIND_OF_TYPE.get((contentType ?? '').split(';', 1)[0]?.trim().toLowerCase() ?? '');
  if (kind === undefined) throw errors.unsupportedMediaType(PATCH_TYPES);
  try {
    const text = kind === 'apply' ? decodeYamlText(body) : new TextDecoder().decode(body);
    const { value, duplicates } = kind === 'apply' ? parseApplied(text) : parseJson(text);
    return {
      kind,
      value,
      text,
      duplicates: kind === 'json' ? operationProblems(value, duplicates) : duplicates,
    };
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    throw errors.badRequest(
      kind === 'apply' ? `error decoding patch: ${error.message}` : 'invalid JSON patch',
    );
  }
}

const OPERATION_FIELDS = new Set(['op', 'path', 'from', 'value']);

/** Returns the messages about unknown and duplicate fields in the operations of a JSON patch. */
function operationProblems(operations: unknown, duplicates: readonly string[]): string[] {
  const unknown = (Array.isArray(operations) ? operations : []).flatMap((operation: unknown, index) =>
    Object.keys(isObject(operation) ? operation : {})
      .filter((name) => !OPERATION_FIELDS.has(name))
      .map((name) => `unknown field "[${index}].${name}"`),
  );
  return [...unknown, ...duplicates].slice(0, STRICT_ERRORS_MAX).map((message) => `json patch ${message}`);
}

/**
 * Parses the YAML body of a server-side apply request. Tries JSON first, because most clients send JSON and
 * it is much faster to parse.
 */
function parseApplied(text: string): Parsed {
  try {
    const parsed = text.trimStart().startsWith('{') ? parseJson(text) : undefined;
    // Duplicate fields are reported in the words of the YAML parser.
    if (parsed?.duplicates.length === 0) return parsed;
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
  }
  return parseYaml(text);
}

/**
 * Applies a `json`, `merge` or `strategic` patch, and returns a new object in canonical form along with its
 * unknown fields. Throws an ApiError with status 400 if the patch is malformed, 413 if it is too large, or
 * 422 if it cannot be applied or produces a value of the wrong type.
 */
export function applyPatch(resource: ServedResource, object: object, patch: Patch): Decoded {
  const patched = patchedValue(resource, object, patch);
  // Skip the kind check for a strategic merge patch, which only changes fields within the same kind.
  if (patch.kind !== 'strategic') refuseOtherKind(resource, patched, patch.text);
  try {
    for (const part of oddParts(patch)) checkIntegerLiterals(resource.schema, part);
    const { object: conformed, unknown } = conformObject(resource, patched);
    return {
      object: conformed,
      unknown: [...patch.duplicates, ...(rulesOf(resource).isCustom === true ? unknown : unknown.toSorted())],
    };
  } catch (error) {
    if (error instanceof DecodeError) throw invalidPatch(patch.text, error.message);
    throw error;
  }
}

/**
 * Returns the parts of the object that a patch sets, with `withOddLiterals`. Upstream keeps the text of
 * numbers only in JSON patches and merge patches.
 */
function oddParts({ kind, text }: Patch): unknown[] {
  if (kind === 'merge') return [withOddLiterals(text)];
  const operations = kind === 'json' ? (withOddLiterals(text) ?? []) : [];
  return (operations as { op: string; path: string; value?: unknown }[])
    .filter(({ op }) => op !== 'test')
    .map(({ path, value }) =>
      path
        .split('/')
        .slice(1)
        .reduceRight((inner, key) => ({ [key]: inner }), value),
    );
}

function refuseOtherKind(resource: ServedResource, patched: unknown, text: string): void {
  const { apiVersion, kind } = (patched ?? {}) as { readonly apiVersion?: unknown; readonly kind?: unknown };
  if (typeof kind === 'string' && kind !== '' && kind !== resource.kind)
    throw invalidPatch(text, `converting (${kind}) to (${resource.kind}): unknown conversion`);
  if (typeof apiVersion !== 'string' || apiVersion === '' || apiVersion === resource.apiVersion) return;
  // Accept the patched apiVersion if the kind exists in that version. For a custom resource, accept any
  // version of its group, because its versions are not known here.
  const isKnown =
    parseGroupVersion(apiVersion).group === resource.group &&
    (rulesOf(resource).isCustom === true || kindFor(apiVersion, resource.kind) !== undefined);
  if (!isKnown)
    throw invalidPatch(text, `no kind "${resource.kind}" is registered for version "${apiVersion}"`);
}

function patchedValue(resource: ServedResource, object: object, { kind, value }: Patch): unknown {
  // Go clients send null for a patch without changes.
  if (kind === 'json') {
    // A JSON patch may also refer to fields that only Go serializes, as in
    // `/spec/containers/0/resources/limits`.
    const withZeros = () => asSerialized({ type: 'object', ref: resource.schema }, object) as object;
    return attempt(() => jsonPatch(object, value ?? [])) ?? jsonPatch(withZeros(), value ?? []);
  }
  if (kind === 'strategic' && rulesOf(resource).hasMergeKeys === false) {
    throw errors.unsupportedMediaType(PATCH_TYPES.filter((type) => KIND_OF_TYPE.get(type) !== 'strategic'));
  }
  if (kind === 'strategic') return strategicMergePatch(resource.schema, object, value ?? {});
  if (kind === 'apply') throw errors.unsupportedMediaType(PATCH_TYPES);
  if (!isObject(value)) {
    throw errors.badRequest('error decoding patch: a merge patch must be an object');
  }
  return mergePatch(object, value);
}
