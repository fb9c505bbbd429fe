import { varintSize, writeVarint } from '@kubelab/component-base/protobuf';

/**
 * Writes protobuf's wire format, as far as OpenAPI documents need it. A document contains a hundred thousand small nested messages. So
 * bytes are stored as text with one character for each (`latin1`), because joining strings copies nothing, while buffers would be copied at
 * every level.
 */
export type Bytes = string;

/** Wire type 2: a length, followed by that many bytes. */
export function message(field: number, ...parts: Bytes[]): Bytes {
  let content = '';
  for (const part of parts) content += part;
  return messageStart(field, content.length) + content;
}

/** The tag and the length of a message of `size` bytes. */
export function messageStart(field: number, size: number): Bytes {
  return varint(field * 8 + 2) + varint(size);
}

export function text(field: number, value: string): Bytes {
  const isAscii = Buffer.byteLength(value) === value.length;
  return message(field, isAscii ? value : Buffer.from(value).toString('latin1'));
}

/** False is left out, because it is the default value. */
export function flag(field: number, value: boolean | undefined): Bytes {
  return value === true ? varint(field * 8) + varint(1) : '';
}

export function toBuffer(bytes: Bytes): Buffer {
  return Buffer.from(bytes, 'latin1');
}

function varint(value: number): Bytes {
  if (value < 0x80) return String.fromCharCode(value);
  const bytes = new Uint8Array(varintSize(value));
  writeVarint(bytes, 0, value);
  return String.fromCharCode(...bytes);
}

/** A member of a map, which these messages have as a list of names with values. */
export function named(field: number, name: string, ...value: Bytes[]): Bytes {
  return message(field, text(1, name), message(2, ...value));
}

/** The members `x-...` of an object. Their values are YAML, of which JSON is a part. */
export function extensions(field: number, object: object): Bytes[] {
  return Object.entries(object)
    .filter(([key]) => key.startsWith('x-'))
    .map(([key, value]) => named(field, key, text(2, JSON.stringify(value))));
}
