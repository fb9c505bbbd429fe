/**
 * Encodes objects as Kubernetes' protobuf bodies. The objects must be in canonical form, as `conform` returns
 * them.
 */
import { assert, must } from '@kubelab/component-base';
import type { ResourceType } from '../meta.ts';
import { definitionNameFor } from '../schema/table.ts';
import { hasProtobuf, type ProtobufField, protobufMessage } from './protobuf-table.ts';
import { valueForm } from './protobuf-values.ts';
import { ProtobufWriter } from './protobuf-writer.ts';

const WRITER_BYTES_MAX = 4 * 1024 * 1024;
const VARINT = 0;
const FIXED_64 = 1;
const LENGTH_DELIMITED = 2;

/** The whole process shares one writer, which is safe because encoding is synchronous. */
let shared = new ProtobufWriter();

function written(write: (writer: ProtobufWriter) => void): Buffer {
  shared.reset();
  write(shared);
  const bytes = shared.bytes();
  if (bytes.length > WRITER_BYTES_MAX) shared = new ProtobufWriter();
  return bytes;
}

/** Encodes an object as the protobuf message `definitionName`, without the `runtime.Unknown` envelope. */
export function encodeProtobuf(definitionName: string, object: object): Buffer {
  assert(hasProtobuf(definitionName), `${definitionName} has a message`);
  return written((writer) => writeFields(writer, definitionName, object));
}

/** Used to encode the list of any kind, because all list messages have the same two fields. */
export const LIST_MESSAGE = 'v1.PartialObjectMetadataList';

const ITEMS_FIELD = 2;

type Type = Pick<ResourceType, 'apiVersion' | 'kind'>;

/** Like `encodeProtobuf`, but prepends the tag and length that make the message an item of a list. */
export function encodeProtobufItem(definitionName: string, object: object): Buffer {
  return written((writer) => writeValue(writer, ITEMS_FIELD, definitionName, object));
}

/** Strips the tag and length from the result of `encodeProtobufItem`. */
export function messageOfItem(item: Buffer): Buffer {
  let at = 1;
  while ((item[at] ?? 0) > 0x7f) at++;
  return item.subarray(at + 1);
}

/** Encodes the start of a list body. Appending the items to it gives the complete body. */
export function protobufListHead(type: Type, metadata: object, items: readonly Uint8Array[]): Buffer {
  const itemsLength = items.reduce((length, item) => length + item.length, 0);
  return written((writer) => {
    writeFields(writer, LIST_MESSAGE, { metadata });
    writeEnvelope(writer, type, writer.length + itemsLength);
  });
}

/** Wraps a message in the envelope of an HTTP body: the `k8s\0` prefix and a `runtime.Unknown`. */
export function protobufBody(type: Type, message: Uint8Array): Buffer {
  return written((writer) => {
    writer.raw(message);
    writeEnvelope(writer, type, message.length);
  });
}

/** Writes the envelope bytes that precede the message. */
function writeEnvelope(writer: ProtobufWriter, { apiVersion, kind }: Type, messageLength: number): void {
  writer.varint(messageLength);
  writeTag(writer, 2, LENGTH_DELIMITED);
  const end = writer.length;
  writeText(writer, 2, kind);
  writeText(writer, 1, apiVersion);
  finishMessage(writer, 1, end);
  writer.raw(MAGIC);
}

const MAGIC = Buffer.from('k8s\0');

/**
 * Encodes an object, including the envelope, based on its apiVersion and kind. Returns undefined if the kind
 * has no protobuf message.
 */
export function protobufOf(object: object): Buffer | undefined {
  const { apiVersion = '', kind = '' } = object as { apiVersion?: string; kind?: string };
  const isMetadata = apiVersion.startsWith('meta.k8s.io/');
  const name = isMetadata ? `v1.${kind}` : definitionNameFor(apiVersion, kind);
  if (name === undefined || !hasProtobuf(name)) return undefined;
  return protobufBody({ apiVersion, kind }, encodeProtobuf(name, object));
}

/** Encodes one watch event: a four-byte length, followed by a `WatchEvent` that contains `body`. */
export function protobufWatchFrame(type: string, body: Uint8Array): Buffer {
  const event = written((writer) => {
    const end = writer.length;
    writeBytes(writer, 1, body);
    finishMessage(writer, 2, end);
    writeText(writer, 1, type);
  });
  const length = Buffer.alloc(4);
  length.writeUInt32BE(event.length);
  return Buffer.concat([length, event]);
}

function writeFields(writer: ProtobufWriter, message: string, value: unknown): void {
  const { descending, list } = must(protobufMessage(message), `message ${message}`);
  if (list !== undefined) {
    writeField(writer, list, value);
    return;
  }
  const object = value as Readonly<Record<string, unknown>>;
  for (const field of descending) {
    const own = field.name === '' ? object : object[field.name];
    if (own !== undefined && own !== null) writeField(writer, field, own);
  }
}

function writeField(writer: ProtobufWriter, field: ProtobufField, value: unknown): void {
  const { number, type, label } = field;
  if (label === 'repeated') {
    const items = value as readonly unknown[];
    for (let i = items.length - 1; i >= 0; i--) writeValue(writer, number, type, items[i]);
  } else if (label === 'map') {
    for (const [key, item] of Object.entries(value as object).reverse()) {
      const end = writer.length;
      writeValue(writer, 2, type, item);
      writeText(writer, 1, key);
      finishMessage(writer, number, end);
    }
  } else writeValue(writer, number, type, value);
}

function writeValue(writer: ProtobufWriter, number: number, type: string, value: unknown): void {
  switch (type) {
    case 'string':
      return writeText(writer, number, String(value));
    case 'bytes':
      return writeBytes(
        writer,
        number,
        value instanceof Uint8Array ? value : Buffer.from(String(value), 'base64'),
      );
    case 'bool':
      writer.varint(value === true ? 1 : 0);
      return writeTag(writer, number, VARINT);
    case 'int32':
    case 'int64':
      writer.varint(Number(value));
      return writeTag(writer, number, VARINT);
    case 'double':
      writer.double(Number(value));
      return writeTag(writer, number, FIXED_64);
    default: {
      const end = writer.length;
      const form = valueForm(type);
      writeFields(writer, type, form === undefined ? (value ?? {}) : form.toMessage(value));
      return finishMessage(writer, number, end);
    }
  }
}

function writeText(writer: ProtobufWriter, number: number, value: string): void {
  const end = writer.length;
  writer.text(value);
  finishMessage(writer, number, end);
}

function writeBytes(writer: ProtobufWriter, number: number, value: Uint8Array): void {
  const end = writer.length;
  writer.raw(value);
  finishMessage(writer, number, end);
}

/** Writes a message's tag and length prefix. `end` is the writer's length before the message was written. */
function finishMessage(writer: ProtobufWriter, number: number, end: number): void {
  writer.varint(writer.length - end);
  writeTag(writer, number, LENGTH_DELIMITED);
}

function writeTag(writer: ProtobufWriter, number: number, wireType: number): void {
  writer.varint(number * 8 + wireType);
}
