/** Decodes request bodies into objects. */
import { errors } from '../errors.ts';
import { invalid } from '../field-errors.ts';
import { groupVersion, type KubeObject } from '../meta.ts';
import { checkIntegerLiterals, complete, conform, DecodeError, definitionOf } from '../schema/index.ts';
import { kindFor, type ServedResource } from '../scheme.ts';
import { inTextOrder, parseJson, withOddLiterals } from './json.ts';
import { decodeProtobuf, readEnvelope } from './protobuf.ts';
import { hasProtobuf } from './protobuf-table.ts';
import { decodeYamlText } from './text.ts';
import { parseYaml } from './yaml.ts';

export interface Decoded<T = KubeObject> {
  readonly object: T;
  /**
   * Messages such as `unknown field "spec.foo"` and `duplicate field "spec.foo"`. With `fieldValidation` they
   * become warnings or an error.
   */
  readonly unknown: string[];
}

const JSON_TYPE = 'application/json';
const YAML_TYPE = 'application/yaml';
const PROTOBUF_TYPE = 'application/vnd.kubernetes.protobuf';

/**
 * The media types of request bodies. `application/apply-patch+yaml` is not listed, because the patch code
 * decodes it separately.
 */
export const BODY_TYPES: readonly string[] = [JSON_TYPE, YAML_TYPE, PROTOBUF_TYPE];

export interface DecodeOptions {
  /** The kind that the request's path requires. If unset, the apiVersion and kind of the body are used. */
  readonly into?: ServedResource | undefined;
}

/** Decodes an object of a served kind. Throws ApiError 400 or 415. */
export function decodeObject(
  body: Uint8Array,
  contentType: string | undefined,
  options: DecodeOptions = {},
): Decoded {
  const { into } = options;
  if (into !== undefined && mediaType(contentType) === PROTOBUF_TYPE && !hasProtobuf(into.schema))
    throw errors.unsupportedMediaType([JSON_TYPE, YAML_TYPE]);
  const parsed = parseBody(body, contentType, into?.kind ?? 'object');
  if (into?.rules.isCustom === true) checkCustomKind(parsed, into);
  const resource = resourceOf(parsed, into);
  return finish(parsed, resource.schema, resource.kind, resource.apiVersion) as Decoded;
}

/**
 * Decodes a body whose kind differs from that of the resource in the URL, such as `DeleteOptions`,
 * `Eviction`, `Binding`, `TokenRequest`, `Scale` or a review. `definitionName` names the body's schema. The
 * body's apiVersion is not checked, because clients set it to the API version in the URL.
 */
export function decodeAs<T = KubeObject>(
  definitionName: string,
  body: Uint8Array,
  contentType: string | undefined,
): Decoded<T> {
  const { gvk } = definitionOf(definitionName);
  const kind = gvk?.kind ?? definitionName;
  const parsed = parseBody(body, contentType, kind);
  if (parsed.kind !== '' && parsed.kind !== kind) throw notAssignable(parsed, kind);
  const apiVersion = gvk === undefined ? parsed.apiVersion : groupVersion(gvk.group, gvk.version);
  return finish(parsed, definitionName, kind, apiVersion) as Decoded<T>;
}

/**
 * Converts a parsed object, such as the result of a patch, to the canonical form of its kind. Throws
 * DecodeError.
 */
export function conformObject(resource: ServedResource, value: unknown): Decoded {
  const { object, unknown } = conform(resource.schema, value);
  complete(resource.schema, object);
  return { object: typed(object, resource) as Decoded['object'], unknown };
}

/** A partly decoded request body in any format. So far, only its apiVersion and kind have been read. */
interface ParsedBody {
  readonly apiVersion: string;
  readonly kind: string;
  /** Combines the given unknown-field messages with the body's duplicate-field messages. */
  withDuplicates(unknown: string[], isCustom: boolean): string[];
  /** Returns the body in its JSON form. Decoding a protobuf body requires `definitionName`. */
  value(definitionName: string): unknown;
}

function parseBody(body: Uint8Array, contentType: string | undefined, wanted: string): ParsedBody {
  const type = mediaType(contentType);
  try {
    if (type === PROTOBUF_TYPE) {
      const { apiVersion, kind, raw } = readEnvelope(body);
      return {
        apiVersion,
        kind,
        withDuplicates: (unknown) => unknown,
        value: (name) => decodeProtobuf(name, raw),
      };
    }
    if (type !== JSON_TYPE && type !== YAML_TYPE) throw errors.unsupportedMediaType(BODY_TYPES);
    const text = type === YAML_TYPE ? decodeYamlText(body) : new TextDecoder().decode(body);
    const { value, duplicates } = type === YAML_TYPE ? parseYaml(text) : parseJson(text);
    const withDuplicates = (unknown: string[], isCustom: boolean) => {
      if (isCustom) return [...duplicates, ...unknown];
      // Upstream converts YAML to JSON with sorted keys before it looks for unknown fields.
      if (type === YAML_TYPE) return [...duplicates, ...unknown.toSorted()];
      if (duplicates.length === 0) return unknown;
      const known = duplicates.filter(
        (message) => !unknown.includes(message.replace('duplicate', 'unknown')),
      );
      return inTextOrder(text, [...known, ...unknown]);
    };
    const { apiVersion, kind } = typeMetaOf(value);
    const checked = (name: string) => {
      if (type === JSON_TYPE) checkIntegerLiterals(name, withOddLiterals(text));
      return value;
    };
    return { apiVersion, kind, withDuplicates, value: checked };
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    const why = `the object provided is unrecognized (must be of type ${wanted})`;
    throw errors.badRequest(`${why}: couldn't get version/kind; ${error.message} (${summaryOf(body)})`);
  }
}

/**
 * Normalizes a Content-Type header: `Application/JSON; charset=utf-8` becomes `application/json`. Defaults to
 * JSON.
 */
function mediaType(contentType: string | undefined): string {
  const type = (contentType ?? '').split(';', 1)[0]?.trim().toLowerCase() ?? '';
  return type === '' || type === '*/*' ? JSON_TYPE : type;
}

function typeMetaOf(value: unknown): { apiVersion: string; kind: string } {
  const meta = (typeof value === 'object' && value !== null ? value : {}) as Record<string, unknown>;
  const text = (field: unknown): string => (typeof field === 'string' ? field : '');
  // Go clients may write the core group's version as `/v1`.
  return { apiVersion: text(meta['apiVersion']).replace(/^\//, ''), kind: text(meta['kind']) };
}

/**
 * Unlike the body of a built-in kind, that of a custom resource must state its kind. A wrong kind is a
 * validation error.
 */
function checkCustomKind(parsed: ParsedBody, into: ServedResource): void {
  const { kind, apiVersion } = parsed;
  if (kind === into.kind || (kind !== '' && apiVersion !== into.apiVersion)) return;
  const value = parsed.value(into.schema) as Partial<KubeObject> | null;
  if (kind !== '') {
    const problem = invalid('kind', kind, `must be ${into.kind}`);
    throw errors.invalid({ group: into.group, kind }, value?.metadata?.name ?? '', [problem]);
  }
  const what = `${into.kind} in version ${JSON.stringify(into.version)} cannot be handled as a ${into.kind}`;
  throw errors.badRequest(`${what}: Object 'Kind' is missing in '${JSON.stringify(value)}'`);
}

function resourceOf(parsed: ParsedBody, into: ServedResource | undefined): ServedResource {
  const { apiVersion, kind } = parsed;
  if (into !== undefined) {
    if (kind !== '' && kind !== into.kind) throw notAssignable(parsed, into.kind);
    if (apiVersion === '' || apiVersion === into.apiVersion) return into;
    const versions = `the API version in the data (${apiVersion}) does not match the expected API version`;
    throw errors.badRequest(`${versions} (${into.apiVersion})`);
  }
  const resource = kindFor(apiVersion, kind);
  if (resource !== undefined) return resource;
  throw errors.badRequest(`no kind "${kind}" is registered for version "${apiVersion}"`);
}

function notAssignable({ apiVersion, kind }: ParsedBody, wanted: string): Error {
  const what = `${kind} in version ${JSON.stringify(versionOf(apiVersion))} cannot be handled as a ${wanted}`;
  return errors.badRequest(`${what}: converting (${kind}) to (${wanted}): unknown conversion`);
}

function finish(
  parsed: ParsedBody,
  definitionName: string,
  kind: string,
  apiVersion: string,
): Decoded<unknown> {
  try {
    const { object, unknown } = conform(definitionName, parsed.value(definitionName));
    complete(definitionName, object);
    const isCustom = definitionOf(definitionName).conform !== undefined;
    return { object: typed(object, { apiVersion, kind }), unknown: parsed.withDuplicates(unknown, isCustom) };
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    const what = `${kind} in version ${JSON.stringify(versionOf(apiVersion))} cannot be handled as a ${kind}`;
    throw errors.badRequest(`${what}: ${error.message}`);
  }
}

/** Returns the object with apiVersion and kind first, where readers of the stored JSON look for them. */
export function typed(object: object, { apiVersion, kind }: { apiVersion: string; kind: string }): object {
  return apiVersion === '' ? object : Object.assign({ apiVersion, kind }, object, { apiVersion, kind });
}

function versionOf(apiVersion: string): string {
  return apiVersion.slice(apiVersion.indexOf('/') + 1);
}

const SUMMARY_BYTES_MAX = 30;

/**
 * Formats the start of an invalid body for an error message: as text if it looks like JSON, otherwise in
 * hexadecimal.
 */
function summaryOf(body: Uint8Array): string {
  if (body.length === 0) return '<empty>';
  const head = Buffer.from(body.subarray(0, SUMMARY_BYTES_MAX));
  const text = body[0] === 0x7b ? head.toString('utf8') : head.toString('hex');
  return body.length > SUMMARY_BYTES_MAX ? `${text} ...` : text;
}
