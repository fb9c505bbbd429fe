/**
 * Decodes Kubernetes' protobuf bodies to objects in the form of JSON; `encode-protobuf.ts` does the reverse.
 *
 * The envelope is `k8s\0` and a `runtime.Unknown`: 1 TypeMeta {1 apiVersion, 2 kind}, 2 raw, 3
 * contentEncoding, 4 contentType. `raw` is the kind's own message. The result is like the JSON of the same
 * object, except that it contains the zero values that Go always writes; `conform` removes them.
 */
import { DecodeError } from '../schema/decode-error.ts';
import { definitionNameFor } from '../schema/table.ts';
import { readMessage, type WireValue } from './protobuf-reader.ts';
import { hasProtobuf, protobufMessage } from './protobuf-table.ts';
import { valueForm } from './protobuf-values.ts';

/** `k8s\0` */
const MAGIC = [0x6b, 0x38, 0x73, 0x00];
/** Limit for nested messages; the deepest kind has about 20. */
const NESTING_MAX = 100;

export interface Envelope {
  readonly apiVersion: string;
  readonly kind: string;
  readonly raw: Uint8Array;
}

/** Throws DecodeError. */
export function readEnvelope(body: Uint8Array): Envelope {
  if (MAGIC.some((byte, i) => body[i] !== byte)) {
    throw new DecodeError('provided data does not appear to be a protobuf message');
  }
  let [apiVersion, kind, raw] = ['', '', new Uint8Array()];
  readMessage(body.subarray(MAGIC.length), (number, value) => {
    if (!(value instanceof Uint8Array)) return;
    if (number === 2) raw = Uint8Array.from(value);
    if (number !== 1) return;
    readMessage(value, (typeNumber, text) => {
      if (typeNumber === 1) apiVersion = utf8(text);
      if (typeNumber === 2) kind = utf8(text);
    });
  });
  return { apiVersion, kind, raw };
}

/** Decodes a message of this definition to its JSON form. Throws DecodeError. */
export function decodeProtobuf(definitionName: string, raw: Uint8Array): Record<string, unknown> {
  if (!hasProtobuf(definitionName)) {
    throw new DecodeError(`object ${definitionName} does not implement the protobuf marshalling interface`);
  }
  return decodeFields(definitionName, raw, 0) as Record<string, unknown>;
}

/**
 * Decodes a complete body as the type named in its envelope. Returns undefined if that type has no protobuf
 * message. `readAs` can choose another version with the same messages. Throws DecodeError.
 */
export function objectOfProtobuf(
  body: Uint8Array,
  readAs = (apiVersion: string) => apiVersion,
): object | undefined {
  const { apiVersion: written, kind, raw } = readEnvelope(body);
  const apiVersion = readAs(written);
  const name = definitionNameFor(apiVersion, kind);
  if (name === undefined || !hasProtobuf(name)) return undefined;
  return { kind, apiVersion, ...decodeProtobuf(name, raw) };
}

/**
 * Decodes only the `metadata` from a protobuf body that holds a single object. The object may be of any kind,
 * including PartialObjectMetadata. Throws DecodeError.
 */
export function metadataOfProtobuf(body: Uint8Array): object {
  return decodeProtobuf('v1.PartialObjectMetadata', readEnvelope(body).raw);
}

function decodeFields(message: string, bytes: Uint8Array, depth: number): unknown {
  if (depth > NESTING_MAX) throw new DecodeError('proto: exceeded max nesting depth');
  const { byNumber, list: listField } = protobufMessage(message) ?? { byNumber: new Map<number, never>() };
  const result: Record<string, unknown> = {};
  const list: unknown[] | undefined = listField && [];

  readMessage(bytes, (number, value) => {
    const field = byNumber.get(number);
    if (field === undefined) return;
    const { name, type, label } = field;
    if (list !== undefined) list.push(decodeValue(type, value, depth));
    else if (name === '') Object.assign(result, decodeValue(type, value, depth));
    else if (label === 'repeated') ((result[name] ??= []) as unknown[]).push(decodeValue(type, value, depth));
    else if (label === 'map') addEntry((result[name] ??= {}), type, value, depth);
    else result[name] = decodeValue(type, value, depth);
  });
  return list ?? result;
}

/**
 * Adds one entry to a map. Protobuf encodes a map as a repeated message {1 key, 2 value}, and a missing field
 * has its zero value.
 */
function addEntry(map: object, type: string, entry: WireValue, depth: number): void {
  let key = '';
  let value: unknown = type === 'string' || type === 'bytes' ? '' : undefined;
  readMessage(asBytes(entry), (number, part) => {
    if (number === 1) key = utf8(part);
    if (number === 2) value = decodeValue(type, part, depth);
  });
  // API-1: use `defineProperty`, because assigning to the key `__proto__` would change the map's prototype.
  Object.defineProperty(map, key, { value, enumerable: true, configurable: true, writable: true });
}

function decodeValue(type: string, value: WireValue, depth: number): unknown {
  switch (type) {
    case 'string':
      return utf8(value);
    case 'bytes':
      return Buffer.from(asBytes(value)).toString('base64');
    case 'bool':
      return asInteger(value) !== 0;
    case 'int32':
    case 'int64':
      return asInteger(value);
    case 'double':
      return asDouble(value);
    default: {
      const fields = decodeFields(type, asBytes(value), depth + 1);
      const form = valueForm(type);
      return form === undefined ? fields : form.fromMessage(fields as Record<string, unknown>);
    }
  }
}

function utf8(value: WireValue): string {
  return Buffer.from(asBytes(value)).toString('utf8');
}

function asBytes(value: WireValue): Uint8Array {
  if (value instanceof Uint8Array) return value;
  throw new DecodeError('proto: wrong wireType');
}

function asInteger(value: WireValue): number {
  if (typeof value === 'number') return value;
  throw new DecodeError('proto: wrong wireType');
}

function asDouble(value: WireValue): number {
  if (value instanceof Uint8Array && value.length === 8) return Buffer.from(value).readDoubleLE();
  throw new DecodeError('proto: wrong wireType');
}
