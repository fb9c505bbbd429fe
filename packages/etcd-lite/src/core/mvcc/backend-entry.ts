import { bytesFieldSize, writeBytesField } from '@kubelab/component-base/protobuf';
import { isTombstone, type KeyVersion } from './key-version.ts';
import { KEY_VALUE_TAGS } from './wire-key-value.ts';

/**
 * The format of a key version in etcd's database. etcd also computes its hashes from this format.
 *
 * The database key is the revision: the main and sub revision as 8 big-endian bytes each, separated by `_`. A
 * trailing `t` marks a deletion. The value is a protobuf `mvccpb.KeyValue`, with fields in ascending order
 * and zero values omitted.
 */
export const REVISION_BYTES = 17;
const SEPARATOR = '_'.charCodeAt(0);
const TOMBSTONE = 't'.charCodeAt(0);

export interface Revision {
  readonly main: number;
  readonly sub: number;
  readonly isTombstone: boolean;
}

export function revisionBytes({ main, sub, isTombstone: isDeleted }: Revision): Buffer {
  const bytes = Buffer.alloc(isDeleted ? REVISION_BYTES + 1 : REVISION_BYTES);
  writeRevision(bytes, 0, main, sub);
  if (isDeleted) bytes[REVISION_BYTES] = TOMBSTONE;
  return bytes;
}

/** Parses the revision from a database key. Returns undefined if the key is invalid. */
export function parseRevision(bytes: Buffer): Revision | undefined {
  const isDeleted = bytes.length === REVISION_BYTES + 1 && bytes[REVISION_BYTES] === TOMBSTONE;
  if ((bytes.length !== REVISION_BYTES && !isDeleted) || bytes[8] !== SEPARATOR) return undefined;
  const main = Number(bytes.readBigUInt64BE(0));
  const sub = Number(bytes.readBigUInt64BE(9));
  if (!Number.isSafeInteger(main) || !Number.isSafeInteger(sub)) return undefined;
  return { main, sub, isTombstone: isDeleted };
}

export function entryKeySize(version: KeyVersion): number {
  return isTombstone(version) ? REVISION_BYTES + 1 : REVISION_BYTES;
}

export function entryKey(version: KeyVersion): Buffer {
  const { modRevision, sub } = version;
  return revisionBytes({ main: modRevision, sub, isTombstone: isTombstone(version) });
}

/**
 * Returns the encoded size of the entry's value. A tombstone's value contains only the deleted key, because
 * the revision is in the entry's key.
 */
export function entryValueSize(version: KeyVersion): number {
  return isTombstone(version) ? bytesFieldSize(version.history.text.length) : version.wireLength;
}

/** Writes the key, immediately followed by the value. */
export function writeEntry(version: KeyVersion, target: Buffer, offset: number): void {
  writeRevision(target, offset, version.modRevision, version.sub);
  const at = offset + REVISION_BYTES;
  if (isTombstone(version)) {
    target[at] = TOMBSTONE;
    writeBytesField(target, at + 1, KEY_VALUE_TAGS.key, version.key);
  } else {
    version.copyWire(target, at);
  }
}

const TWO_32 = 2 ** 32;

/** Revisions are far below 2^53, so they can be written in two halves without a BigInt. */
function writeRevision(target: Buffer, offset: number, main: number, sub: number): void {
  target.writeUInt32BE(Math.floor(main / TWO_32), offset);
  target.writeUInt32BE(main % TWO_32, offset + 4);
  target[offset + 8] = SEPARATOR;
  target.writeUInt32BE(Math.floor(sub / TWO_32), offset + 9);
  target.writeUInt32BE(sub % TWO_32, offset + 13);
}
