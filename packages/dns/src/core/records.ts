/**
 * Reads and writes records so that a forwarded one keeps its bytes. Plugins see only the names that they may
 * rewrite; all other data is passed on without being decoded.
 */
import { decode, encode } from 'dns-packet';
import { nameBytes, readName } from './names.ts';
import type { Reply, ResourceRecord } from './query.ts';

export const HEADER_BYTES = 12;
/** A record's type, class, TTL and data length. */
export const FIELDS_BYTES = 10;
const OPT = 41;
const NAPTR = 35;
const TYPES_WITH_TARGET = new Set(['CNAME', 'NS', 'PTR', 'MX', 'SRV']);

/** The types whose data contains names (RFC 3597 §4): the offset of the first name, and their number. */
const NAMES_IN_DATA: Readonly<Record<number, readonly [offset: number, count: number]>> = {
  2: [0, 1], 3: [0, 1], 4: [0, 1], 5: [0, 1], 6: [0, 2], // NS, MD, MF, CNAME, SOA
  7: [0, 1], 8: [0, 1], 9: [0, 1], 12: [0, 1], 14: [0, 2], // MB, MG, MR, PTR, MINFO
  15: [2, 1], 17: [0, 2], 18: [2, 1], 21: [2, 1], 24: [18, 1], // MX, RP, AFSDB, RT, SIG
  26: [2, 2], 30: [0, 1], 33: [6, 1], 36: [2, 1], 39: [0, 1], // PX, NXT, SRV, KX, DNAME
}; // biome-ignore format: a table

/**
 * A record from another server. `raw` has everything between its name and its target, if it has one. Other
 * records have no `data`.
 */
type RawRecord = ResourceRecord & { readonly raw?: Buffer };

/** Returns where the names are in the data of the record whose fields start at `fields`. */
export function namesInData(message: Buffer, fields: number): readonly [offset: number, count: number] {
  const type = message.readUInt16BE(fields);
  if (message.readUInt16BE(fields + 8) === 0) return [0, 0];
  if (type !== NAPTR) return NAMES_IN_DATA[type] ?? [0, 0];

  // Two numbers and three strings come first.
  let offset = 4;
  for (let left = 3; left > 0; left--) offset += 1 + message.readUInt8(fields + FIELDS_BYTES + offset);
  return [offset, 1];
}

/** Returns the name that ends the data of a CNAME, NS, PTR, MX or SRV record. */
export function targetOf(record: ResourceRecord): string | undefined {
  if (record.type === 'SRV') return record.data.target;
  if (record.type === 'MX') return record.data.exchange;
  return record.type === 'CNAME' || record.type === 'PTR' || record.type === 'NS' ? record.data : undefined;
}

/** Replaces the name that `targetOf` returns. */
export function withTarget(record: ResourceRecord, target: string): ResourceRecord {
  if (record.type === 'SRV') return { ...record, data: { ...record.data, target } };
  if (record.type === 'MX') return { ...record, data: { ...record.data, exchange: target } };
  return { ...record, data: target } as ResourceRecord;
}

/** Reads the records of a response, except for its OPT record. Throws if the message is invalid. */
export function readSections(message: Buffer): Pick<Reply, 'answers' | 'authorities' | 'additionals'> {
  let at = HEADER_BYTES;
  for (let left = message.readUInt16BE(4); left > 0; left--) at = readName(message, at).next + 4;

  const section = (countAt: number) => {
    const records: ResourceRecord[] = [];
    for (let left = message.readUInt16BE(countAt); left > 0; left--) {
      const { name, next: fields } = readName(message, at);
      at = fields + FIELDS_BYTES + message.readUInt16BE(fields + 8);
      if (at > message.length) throw new Error('a record is cut off');
      if (message.readUInt16BE(fields) !== OPT)
        records.push(readRecord(message.subarray(0, at), name, fields));
    }
    return records;
  };
  return { answers: section(6), authorities: section(8), additionals: section(10) };
}

/** Reads the record that ends `message`. */
function readRecord(message: Buffer, name: string, fields: number): RawRecord {
  const [offset, count] = namesInData(message, fields);
  let at = fields + FIELDS_BYTES + offset;
  const head = message.subarray(fields, at);
  const names = Array.from({ length: count }, () => {
    const found = readName(message, at);
    at = found.next;
    return found.name;
  });

  // A record starts like a question, so this gives the name of its type.
  const type = decode(alone('questions', head)).questions?.[0]?.type;
  if (TYPES_WITH_TARGET.has(type ?? '')) {
    const [record] = decode(alone('answers', withLength([head, nameBytes('.')]))).answers as [ResourceRecord];
    if (names[0] === undefined) throw new Error(`a ${type} record has no data`);
    return withTarget({ ...record, name, raw: withLength([head]) } as RawRecord, names[0]);
  }
  const raw = withLength([head, ...names.map(nameBytes), message.subarray(at)]);
  return { name, type, ttl: raw.readUInt32BE(4), raw } as RawRecord;
}

/** Returns the uncompressed wire form of a record. */
export function recordBytes(record: RawRecord): Buffer {
  const target = targetOf(record);
  const encoded = (one: ResourceRecord) =>
    encode({ answers: [{ ...one, name: '.' }] }).subarray(HEADER_BYTES + 1);
  const rest = withLength(
    target === undefined
      ? [record.raw ?? encoded(record)]
      : [record.raw ?? encoded(withTarget(record, '.')).subarray(0, -1), nameBytes(target)],
  );
  rest.writeUInt32BE(record.ttl ?? 0, 4);
  return Buffer.concat([nameBytes(record.name), rest]);
}

/** Encodes a message whose question, if it has one, may have escapes in its name. */
export function encodeWithQuestion(packet: Parameters<typeof encode>[0]): Buffer {
  const [question] = packet.questions ?? [];
  if (question === undefined) return encode(packet);
  const bytes = encode({ ...packet, questions: [{ ...question, name: '.' }] });
  return Buffer.concat([
    bytes.subarray(0, HEADER_BYTES),
    nameBytes(question.name),
    bytes.subarray(HEADER_BYTES + 1),
  ]);
}

/** Joins a record's fields and data, and sets the length of the data. */
function withLength(parts: readonly Buffer[]): Buffer {
  const bytes = Buffer.concat(parts);
  bytes.writeUInt16BE(bytes.length - FIELDS_BYTES, 8);
  return bytes;
}

/** Returns a message with one entry, which has the root as its name. */
function alone(section: 'questions' | 'answers', fields: Buffer): Buffer {
  const message = Buffer.concat([Buffer.alloc(HEADER_BYTES + 1), fields]);
  message.writeUInt16BE(1, section === 'questions' ? 4 : 6);
  return message;
}
