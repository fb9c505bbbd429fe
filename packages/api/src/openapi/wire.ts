/**
 * Encodes the protobuf field types that OpenAPI documents need. The fields are collected in a tree, and then
 * written with `ProtobufWriter`.
 */
import { ProtobufWriter } from '../codec/protobuf-writer.ts';
import { yaml } from '../codec/yaml.ts';

/** A field, or a sequence of fields. */
export type Fields = { readonly field: number; readonly value: string | true | Fields } | readonly Fields[];

const WIRE_TYPE = { varint: 0, lengthDelimited: 2 };

export function message(field: number, ...value: Fields[]): Fields {
  return { field, value };
}

export function text(field: number, value: string): Fields {
  return { field, value };
}

/** Encodes a boolean field. False is omitted, because it is the protobuf default. */
export function flag(field: number, value: boolean | undefined): Fields {
  return value === true ? { field, value } : [];
}

/** Encodes a map entry. gnostic's messages represent maps as lists of name-value pairs. */
export function named(field: number, name: string, ...value: Fields[]): Fields {
  return message(field, text(1, name), message(2, value));
}

/**
 * Encodes the `x-...` extensions of an object. Their values are YAML, in which a scalar may be written as in
 * JSON.
 */
export function extensions(field: number, object: object): Fields[] {
  return Object.entries(object)
    .filter(([key]) => key.startsWith('x-'))
    .map(([key, value]) =>
      named(
        field,
        key,
        text(
          2,
          typeof value === 'object' ? yaml().stringify(value, { compat: 'yaml-1.1' }) : JSON.stringify(value),
        ),
      ),
    );
}

export function toBuffer(fields: Fields): Buffer {
  const writer = new ProtobufWriter(1024);
  write(writer, fields);
  return writer.bytes();
}

/** Encodes the tag and length prefix for a message of `size` bytes. */
export function messageStart(field: number, size: number): Buffer {
  const writer = new ProtobufWriter(16);
  writer.varint(size);
  writer.varint(field * 8 + WIRE_TYPE.lengthDelimited);
  return writer.bytes();
}

/**
 * Writes the fields in reverse order, with each value before its tag, because the writer fills its buffer
 * backwards.
 */
function write(writer: ProtobufWriter, fields: Fields): void {
  if (!('field' in fields)) return fields.toReversed().forEach((each) => write(writer, each));
  const { field, value } = fields;
  const before = writer.length;
  if (typeof value === 'string') writer.text(value);
  else if (value !== true) write(writer, value);
  writer.varint(value === true ? 1 : writer.length - before);
  writer.varint(field * 8 + (value === true ? WIRE_TYPE.varint : WIRE_TYPE.lengthDelimited));
}
