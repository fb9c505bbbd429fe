import type { KubeObject } from '@kubelab/api';
import { encodeProtobufItem, parseExactJson } from '@kubelab/api/server';
import { findManagedFields } from './managed-fields-text.ts';
import { parseWithoutNulls, withNulls } from './nulls.ts';

export type WatchEventType = 'ADDED' | 'MODIFIED' | 'DELETED';

/**
 * One version of one object. Its JSON text is stored inside its watch frame, so that watch events need no
 * copy:
 *
 *   {"type":"MODIFIED","object":{"kind":"Pod","metadata":{"resourceVersion":"7","name":"web",…}}}\n
 *                               └─────────────────────────── bytes ────────────────────────────┘
 *
 * Managed fields are stored separately: only `whole` and `wholeFrame` include them. The frame, the parsed
 * object and its copies do not. The parsed object is shared and therefore read-only; code that changes it
 * needs a `copy`.
 */
export class CacheEntry {
  /** `namespace/name`, or `name`. */
  readonly key: string;
  readonly revision: number;
  readonly #frame: Buffer;
  readonly #frameType: WatchEventType;
  readonly #managed: ManagedText | undefined;
  #object: KubeObject | undefined;
  #borrowed: WeakRef<KubeObject> | undefined;
  #labels: Readonly<Record<string, string>> | undefined;
  #protobuf: { readonly of: string; readonly item: Buffer } | undefined;
  #uid: string | undefined;
  #fields: { readonly of: string; readonly values: Readonly<Record<string, string>> } | undefined;

  private constructor(
    key: string,
    revision: number,
    text: {
      readonly frame: Buffer;
      readonly type: WatchEventType;
      readonly managed: ManagedText | undefined;
    },
  ) {
    this.key = key;
    this.revision = revision;
    this.#frame = text.frame;
    this.#frameType = text.type;
    this.#managed = text.managed;
  }

  /**
   * Creates an entry from a stored value, which does not contain the resourceVersion. Throws SyntaxError if
   * the value is not a JSON object.
   */
  static fromStored(key: string, revision: number, stored: Uint8Array, type: WatchEventType): CacheEntry {
    const head = HEADS[type];
    const whole = forNow([head, ...spliceRevision(stored, revision), TAIL]);
    const span = findManagedFields(whole);
    if (span === undefined)
      return new CacheEntry(key, revision, { frame: owned(whole), type, managed: undefined });
    const { start, end, cutStart, cutEnd } = span;
    const text = joined([whole.subarray(0, cutStart), whole.subarray(cutEnd), whole.subarray(start, end)]);
    const frameEnd = text.length - (end - start);
    const managed = { list: text.subarray(frameEnd), at: cutStart - head.length };
    return new CacheEntry(key, revision, { frame: text.subarray(0, frameEnd), type, managed });
  }

  /** The JSON of the object with `metadata.resourceVersion`, without its managed fields. */
  get bytes(): Buffer {
    return this.#frame.subarray(HEADS[this.#frameType].length, this.#frame.length - TAIL.length);
  }

  get object(): KubeObject {
    this.#object ??= parseWithoutNulls(this.bytes.toString());
    return this.#object;
  }

  /**
   * Like `object`, but the garbage collector may free the result. This suits lists, which are often repeated
   * but must not keep every object parsed.
   */
  borrow(): KubeObject {
    const known = this.#object ?? this.#borrowed?.deref();
    if (known !== undefined) return known;
    const object = this.copy();
    this.#borrowed = new WeakRef(object);
    return object;
  }

  /** Like `bytes`, but includes the managed fields and is split into several buffers. */
  get wholeBytes(): readonly Buffer[] {
    return this.#piecesFrom(HEADS[this.#frameType].length);
  }

  /**
   * Like `wholeBytes`, but starts at the `metadata` key, because list items have no kind or apiVersion.
   * `typeLength` is the length of `{"kind":"Pod","apiVersion":"v1",`.
   */
  untypedBytes(typeLength: number): readonly Buffer[] {
    const head = HEADS[this.#frameType].length;
    const usual = head + typeLength;
    const isUsual = this.#frame[usual - 1] === COMMA && this.#frame[usual + METADATA.length - 1] === BRACE;
    return this.#piecesFrom(isUsual ? usual : head + 1);
  }

  #piecesFrom(start: number): readonly Buffer[] {
    const frame = this.#frame;
    const end = frame.length - TAIL.length;
    if (this.#managed === undefined) return [frame.subarray(start, end)];
    const at = HEADS[this.#frameType].length + this.#managed.at;
    return [frame.subarray(start, at), MANAGED_KEY, this.#managed.list, frame.subarray(at, end)];
  }

  /** The JSON text of `metadata.managedFields`. */
  get managedFields(): Buffer | undefined {
    return this.#managed?.list;
  }

  /** Parses and returns `metadata.managedFields`. The result is not cached. */
  owners(): KubeObject['metadata']['managedFields'] {
    if (this.#managed === undefined) return undefined;
    return JSON.parse(this.#managed.list.toString()) as KubeObject['metadata']['managedFields'];
  }

  /** Returns a copy of the object, including its managed fields. */
  whole(): KubeObject {
    const object = this.copy();
    const managedFields = this.owners();
    if (managedFields !== undefined) object.metadata.managedFields = managedFields;
    return object;
  }

  /**
   * Returns a mutable copy of the object without managed fields. If the copy is written back, the stored
   * managed fields are preserved.
   */
  copy(): KubeObject {
    return parseWithoutNulls(this.bytes.toString());
  }

  get namespace(): string {
    const slash = this.key.indexOf('/');
    return slash < 0 ? '' : this.key.slice(0, slash);
  }

  get name(): string {
    return this.key.slice(this.key.indexOf('/') + 1);
  }

  /** Returns this version of the object as a complete watch frame with the given event type. */
  frame(type: WatchEventType): Buffer {
    return type === this.#frameType ? this.#frame : frameOf(type, [this.bytes]);
  }

  /** Like `frame`, but includes the managed fields. */
  wholeFrame(type: WatchEventType): Buffer {
    return this.#managed === undefined ? this.frame(type) : frameOf(type, this.wholeBytes);
  }

  /**
   * Returns the same object with a later revision. A watcher gets this entry when the object is deleted or
   * stops matching its selector.
   */
  atRevision(revision: number, type: WatchEventType): CacheEntry {
    const frame = frameOf(type, replaceRevision(this.bytes, revision));
    const grown = frame.length - HEADS[type].length - TAIL.length - this.bytes.length;
    const managed = this.#managed && { ...this.#managed, at: this.#managed.at + grown };
    return new CacheEntry(this.key, revision, { frame, type, managed });
  }

  /**
   * Returns the object's labels. Selectors scan all objects, so the entry caches only the labels and
   * selectable fields. It does not keep the parsed object, which is several times as large as its JSON text.
   */
  get labels(): Readonly<Record<string, string>> {
    this.#labels ??= (this.#object ?? this.copy()).metadata.labels ?? {};
    return this.#labels;
  }

  get uid(): string {
    this.#uid ??= (this.#object ?? this.copy()).metadata.uid ?? '';
    return this.#uid;
  }

  /**
   * Returns the values of the selectable fields, which depend on the API version. The result for the most
   * recent API version is cached.
   */
  fields(
    apiVersion: string,
    compute: (object: KubeObject) => Record<string, string>,
  ): Readonly<Record<string, string>> {
    if (this.#fields?.of !== apiVersion)
      this.#fields = { of: apiVersion, values: compute(this.#object ?? this.copy()) };
    return this.#fields.values;
  }

  /** Returns the complete object encoded as a protobuf list item. The result is cached. */
  protobuf(schema: string): Buffer {
    if (this.#protobuf?.of !== schema)
      this.#protobuf = { of: schema, item: encodeProtobufItem(schema, this.whole()) };
    return this.#protobuf.item;
  }

  /** Frees the parsed object. The next reader of `object` parses the text again. */
  releaseObject(): void {
    this.#object = undefined;
  }

  /** Frees everything except the JSON text, because old versions are kept for watches but are rarely read. */
  release(): void {
    this.#object = undefined;
    this.#borrowed = undefined;
    this.#labels = undefined;
    this.#fields = undefined;
    this.#protobuf = undefined;
  }
}

interface ManagedText {
  readonly list: Buffer;
  /**
   * The position in `bytes` at which the managed fields are inserted. It always follows another metadata
   * field.
   */
  readonly at: number;
}

const COMMA = 0x2c;
const BRACE = 0x7b;
const MANAGED_KEY = Buffer.from(',"managedFields":');

const HEADS = {
  ADDED: Buffer.from('{"type":"ADDED","object":'),
  MODIFIED: Buffer.from('{"type":"MODIFIED","object":'),
  DELETED: Buffer.from('{"type":"DELETED","object":'),
} as const;
const TAIL = Buffer.from('}\n');

function frameOf(type: WatchEventType, parts: readonly Uint8Array[]): Buffer {
  return joined([HEADS[type], ...parts, TAIL]);
}

/**
 * Concatenates the parts into an unpooled buffer, because a buffer from Node's pool would keep the whole pool
 * in memory.
 */
function joined(parts: readonly Uint8Array[]): Buffer {
  let length = 0;
  for (const part of parts) length += part.length;
  return filled(Buffer.allocUnsafeSlow(length), parts);
}

function filled(buffer: Buffer, parts: readonly Uint8Array[]): Buffer {
  let at = 0;
  for (const part of parts) {
    buffer.set(part, at);
    at += part.length;
  }
  return buffer;
}

/**
 * A reusable buffer for temporary JSON text, which avoids most allocations. The next call to `forNow`
 * overwrites it.
 */
const scratch = Buffer.allocUnsafeSlow(64 * 1024);

function forNow(parts: readonly Uint8Array[]): Buffer {
  let length = 0;
  for (const part of parts) length += part.length;
  return length > scratch.length ? joined(parts) : filled(scratch.subarray(0, length), parts);
}

function owned(text: Buffer): Buffer {
  return text.buffer === scratch.buffer ? joined([text]) : text;
}

const METADATA = Buffer.from('"metadata":{');
const VERSION_KEY = Buffer.from('"resourceVersion":"');
/**
 * How many bytes of a stored object are searched for `metadata`. Normally only kind and apiVersion precede
 * it. Objects written by other programs may need the slow path in `rewritten`.
 */
const METADATA_WITHIN_BYTES = 256;

/**
 * Returns the stored JSON with `"resourceVersion":"N",` inserted as the first metadata field. In a dry run
 * the object is never stored, so its revision is 0 and no resourceVersion is inserted.
 */
export function spliceRevision(stored: Uint8Array, revision: number): Uint8Array[] {
  if (revision === 0) return [stored];
  const head = Buffer.from(stored.buffer, stored.byteOffset, Math.min(stored.length, METADATA_WITHIN_BYTES));
  const at = head.indexOf(METADATA);
  if (at < 0 || !isPlainHead(head, at)) return [rewritten(stored, revision)];
  const after = at + METADATA.length;
  const isEmpty = stored[after] === 0x7d;
  return [
    stored.subarray(0, after),
    Buffer.from(`"resourceVersion":"${revision}"${isEmpty ? '' : ','}`),
    stored.subarray(after),
  ];
}

/**
 * Reports whether `kind` and `apiVersion` are the only fields before the offset `metadataAt`. If so, the
 * `metadata` key at that offset is the top-level one, not a nested one.
 */
function isPlainHead(head: Buffer, metadataAt: number): boolean {
  const text = head.toString('latin1', 0, metadataAt);
  return /^\{"kind":"[\w.]+","apiVersion":"[\w./-]+",$/.test(text);
}

function rewritten(stored: Uint8Array, revision: number): Uint8Array {
  const { kind, apiVersion, metadata, ...rest } = parseExactJson(
    Buffer.from(stored).toString(),
  ) as KubeObject;
  return Buffer.from(
    JSON.stringify({ kind, apiVersion, metadata: firstVersion(metadata, revision), ...rest }),
  );
}

function firstVersion({ resourceVersion: _, ...metadata }: KubeObject['metadata'], revision: number): object {
  return { resourceVersion: String(revision), ...metadata };
}

function replaceRevision(bytes: Buffer, revision: number): Uint8Array[] {
  const start = bytes.indexOf(VERSION_KEY) + VERSION_KEY.length;
  const end = bytes.indexOf(0x22, start);
  return [bytes.subarray(0, start), Buffer.from(String(revision)), bytes.subarray(end)];
}

/**
 * Serializes an object for etcd. Writes kind, apiVersion and metadata first (see `spliceRevision`), and omits
 * the resourceVersion, which etcd assigns. If the object has no `managedFields`, the managed fields of
 * `before` are preserved; an empty list removes them.
 */
export function encodeForStore(object: KubeObject, before?: CacheEntry): Buffer {
  const { kind, apiVersion, metadata, ...rest } = withNulls(object);
  const { resourceVersion: _, managedFields, ...stored } = metadata;
  const kept = managedFields === undefined ? before?.managedFields : undefined;
  if (kept === undefined) {
    const owned = (managedFields ?? []).length === 0 ? stored : { ...stored, managedFields };
    return Buffer.from(JSON.stringify({ kind, apiVersion, metadata: owned, ...rest }));
  }
  const head = JSON.stringify({ kind, apiVersion, metadata: stored });
  const tail = JSON.stringify(rest);
  return Buffer.concat([
    Buffer.from(head.slice(0, -2)),
    MANAGED_KEY,
    kept,
    Buffer.from(tail === '{}' ? '}}' : `},${tail.slice(1)}`),
  ]);
}
