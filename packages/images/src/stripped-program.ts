/** Leaves the symbol table and the debugging information out of a program. They are a seventh of Node.js. */
import { open } from 'node:fs/promises';

/** The start of a little-endian 64-bit ELF file. */
const MAGIC = Buffer.from('\x7fELF\x02\x01', 'latin1');
const HEAD_BYTES = 4096;
/** The offsets of the fields in the file's header, and in the header of a segment. */
const FILE = { segments: 32, sections: 40, segmentBytes: 54, segmentCount: 56, sectionFields: 58, end: 64 };
const SEGMENT = { offset: 8, bytes: 32 };

/** A copy consists of `head`, followed by the file's bytes from `head.length` up to `size`. */
export interface StrippedProgram {
  readonly head: Buffer;
  readonly size: number;
}

/** Ends a program after the last segment that Linux loads. A file in another format stays whole. */
export async function strippedProgram(path: string): Promise<StrippedProgram> {
  await using file = await open(path);
  const whole = { head: Buffer.alloc(0), size: (await file.stat()).size };
  const { buffer: head, bytesRead } = await file.read(Buffer.alloc(HEAD_BYTES), 0, HEAD_BYTES, 0);
  if (bytesRead < HEAD_BYTES || !head.subarray(0, MAGIC.length).equals(MAGIC)) return whole;

  const long = (at: number) => Number(head.readBigUInt64LE(at));
  const segmentAt = (index: number) => long(FILE.segments) + index * head.readUInt16LE(FILE.segmentBytes);
  const count = head.readUInt16LE(FILE.segmentCount);
  if (segmentAt(count) > HEAD_BYTES) return whole;

  const ends = Array.from(
    { length: count },
    (_, index) => long(segmentAt(index) + SEGMENT.offset) + long(segmentAt(index) + SEGMENT.bytes),
  );
  head.fill(0, FILE.sections, FILE.sections + 8).fill(0, FILE.sectionFields, FILE.end);
  return { head, size: Math.max(HEAD_BYTES, ...ends) };
}
