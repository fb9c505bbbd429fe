import { assert } from '@kubelab/component-base';
import {
  bytesFieldSize,
  numberFieldSize,
  writeBytesField,
  writeFieldHead,
  writeNumberField,
} from '@kubelab/component-base/protobuf';
import { type Int64, WireForm } from '@kubelab/rpc';
import type { KeyValue, LeaseId } from '@kubelab/rpc/etcd';
import { KEY_ENCODING, keyBytes, type KeyText } from './keys.ts';
import type { Slab, Slabs, Tenant } from './slabs.ts';
import { KEY_VALUE_TAGS, type WireKeyValue, type WireNumbers } from './wire-key-value.ts';

/** A version as it is read from a checkpoint or an import. */
export interface VersionRecord extends KeyValue {
  /** Order of the changes within one revision. */
  readonly sub: number;
}

type Numbers = WireNumbers & Pick<VersionRecord, 'sub'>;

/**
 * One change of one key. If `version` is 0, the change is a deletion (a tombstone), which has only a key and
 * a revision.
 *
 * The data is stored in a slab (a shared block of memory), already encoded as the `mvccpb.KeyValue` that
 * clients receive. Responses, events and checkpoints copy these bytes, which is much cheaper than encoding
 * them each time. `key` and `value` are decoded on demand.
 */
export class KeyVersion extends WireForm implements VersionRecord, Tenant {
  readonly history: KeyHistory;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
  readonly lease: LeaseId;
  readonly sub: number;
  /** The previous version; undefined if there was none, or if it was compacted. */
  previous: KeyVersion | undefined;
  #slab: Slab;
  #at: number;
  readonly #length: number;
  readonly #valueLength: number;
  #isGone = false;

  private constructor(
    history: KeyHistory,
    numbers: Numbers,
    place: {
      readonly slab: Slab;
      readonly at: number;
      readonly length: number;
      readonly valueLength: number;
    },
  ) {
    super();
    this.history = history;
    this.createRevision = numbers.createRevision;
    this.modRevision = numbers.modRevision;
    this.version = numbers.version;
    this.lease = numbers.lease;
    this.sub = numbers.sub;
    this.previous = undefined;
    this.#slab = place.slab;
    this.#at = place.at;
    this.#length = place.length;
    this.#valueLength = place.valueLength;
  }

  /** Writes a new version into a slab. */
  static write(history: KeyHistory, numbers: Numbers, value: Uint8Array, slabs: Slabs): KeyVersion {
    const { createRevision, modRevision, version, lease } = numbers;
    const { text } = history;
    const length =
      bytesFieldSize(text.length) +
      numberFieldSize(createRevision) +
      numberFieldSize(modRevision) +
      numberFieldSize(version) +
      bytesFieldSize(value.length) +
      numberFieldSize(lease);
    const slab = slabs.roomFor(length);
    const { bytes, used } = slab;
    let at = writeFieldHead(bytes, used, KEY_VALUE_TAGS.key, text.length);
    at += bytes.write(text, at, KEY_ENCODING);
    at = writeNumberField(bytes, at, KEY_VALUE_TAGS.createRevision, createRevision);
    at = writeNumberField(bytes, at, KEY_VALUE_TAGS.modRevision, modRevision);
    at = writeNumberField(bytes, at, KEY_VALUE_TAGS.version, version);
    at = writeBytesField(bytes, at, KEY_VALUE_TAGS.value, value);
    writeNumberField(bytes, at, KEY_VALUE_TAGS.lease, lease);
    const place = { slab, at: used, length, valueLength: value.length };
    const made = new KeyVersion(history, numbers, place);
    slab.adopt(made);
    return made;
  }

  /**
   * Creates a version from bytes that are already in `slab`, at the position in `wire`. Throws a `RangeError`
   * if they are not a valid `KeyValue`.
   */
  static adopt(history: KeyHistory, wire: WireKeyValue, sub: number, slab: Slab): KeyVersion {
    const place = {
      slab,
      at: wire.at - slab.bytes.byteOffset,
      length: wire.length,
      valueLength: wire.valueLength,
    };
    const adopted = new KeyVersion(history, { ...wire.numbers, sub }, place);
    slab.adopt(adopted);
    return adopted;
  }

  get key(): Uint8Array {
    return keyBytes(this.history.text);
  }

  /** The encoded `mvccpb.KeyValue`. Like `value`, it is a view into the slab. */
  get wire(): Uint8Array {
    return this.#slab.bytes.subarray(this.#at, this.#at + this.#length);
  }

  /** The value, as a view into the slab. Read or copy it immediately, because the slab may be reused. */
  get value(): Uint8Array {
    const end = this.#at + this.#length - numberFieldSize(this.lease);
    return this.#slab.bytes.subarray(end - this.#valueLength, end);
  }

  get valueLength(): number {
    return this.#valueLength;
  }

  // ---- WireForm ----

  get wireLength(): number {
    return this.#length;
  }

  copyWire(target: Uint8Array, at: number): void {
    this.#slab.bytes.copy(target, at, this.#at, this.#at + this.#length);
  }

  // ---- methods of the `Tenant` interface ----

  isKept(): boolean {
    return !this.#isGone;
  }

  moveTo(slab: Slab): void {
    this.copyWire(slab.bytes, slab.used);
    this.#slab = slab;
    this.#at = slab.used;
  }

  /** Called when the version was removed from its history. */
  release(slabs: Slabs): void {
    this.#isGone = true;
    // Clear `previous` so that older slabs (shared memory blocks) can be garbage collected. This version
    // stays reachable from its own slab, so its `previous` link would keep the whole chain of older slabs
    // alive.
    this.previous = undefined;
    slabs.release(this.#slab, this.#length);
  }
}

export function isTombstone(version: { readonly version: Int64 }): boolean {
  return version.version === 0;
}

/**
 * All retained versions of one key, as a linked list from newest to oldest. Most keys have one or two
 * versions, so a list is the cheapest structure.
 */
export class KeyHistory {
  readonly text: KeyText;
  latest: KeyVersion | undefined = undefined;

  constructor(text: KeyText) {
    this.text = text;
  }

  /** Reports whether the key currently exists. */
  get isLive(): boolean {
    return this.latest !== undefined && !isTombstone(this.latest);
  }

  /** Returns all versions in ascending revision order. */
  get versions(): KeyVersion[] {
    const versions: KeyVersion[] = [];
    for (let each = this.latest; each !== undefined; each = each.previous) versions.push(each);
    return versions.reverse();
  }

  /** Returns the key's version as of `revision`, or undefined if the key did not exist then. */
  at(revision: number): KeyVersion | undefined {
    // Nearly all reads want the newest version, so the search starts there.
    let version = this.latest;
    while (version !== undefined && version.modRevision > revision) version = version.previous;
    return version === undefined || isTombstone(version) ? undefined : version;
  }

  append(version: KeyVersion): void {
    const { latest } = this;
    assert(latest === undefined || latest.modRevision < version.modRevision, 'MVCC-1', this.text);
    version.previous = latest;
    this.latest = version;
  }

  /**
   * Returns the versions that a read or watch at `revision` or later may need, in ascending revision order.
   */
  keptAt(revision: number): KeyVersion[] {
    const kept: KeyVersion[] = [];
    for (let each = this.latest; each !== undefined; each = each.previous) {
      if (each.modRevision > revision) {
        kept.push(each);
        continue;
      }
      if (isNeededAt(each, revision)) kept.push(each);
      break;
    }
    return kept.reverse();
  }

  /** Drops the versions that `keptAt` would omit, and returns them, newest first. */
  compact(revision: number): KeyVersion[] {
    let later: KeyVersion | undefined;
    let first = this.latest;
    while (first !== undefined && first.modRevision > revision) {
      later = first;
      first = first.previous;
    }
    if (first !== undefined && isNeededAt(first, revision)) {
      later = first;
      first = first.previous;
    }
    if (later === undefined) this.latest = undefined;
    else later.previous = undefined;
    const dropped: KeyVersion[] = [];
    for (let each = first; each !== undefined; each = each.previous) dropped.push(each);
    return dropped;
  }
}

/**
 * Reports whether compaction must keep `newest`, the key's newest version at or before `revision`. A value is
 * kept for reads at `revision`. A tombstone is kept only if it is at exactly `revision`, because a watch may
 * start there and must see the deletion.
 */
function isNeededAt(newest: KeyVersion, revision: number): boolean {
  return !isTombstone(newest) || newest.modRevision === revision;
}
