import { CHECKING_DISABLED, DNSSEC_OK, encode, RECURSION_DESIRED, TRUNCATED_RESPONSE } from 'dns-packet';
import { compressNames } from './compress.ts';
import { ednsOf, FORMERR, type Query, type Reply } from './query.ts';
import { encodeWithQuestion, HEADER_BYTES, recordBytes } from './records.ts';

/** The size of a datagram without EDNS (RFC 1035 §4.2.1). */
const UDP_BYTES = 512;
/** The most that fits into an IPv4 datagram. */
const UDP_BYTES_MAX = 65_507;
const TCP_BYTES = 65_535;
export const OPCODE = 0x7800;
const COOKIE = 10;

/** Returns the size of the largest response that the client accepts. */
export function bufferBytes({ packet, transport }: Query): number {
  if (transport === 'tcp') return TCP_BYTES;
  return Math.min(UDP_BYTES_MAX, Math.max(UDP_BYTES, ednsOf(packet)?.udpPayloadSize ?? 0));
}

/**
 * Encodes a response. If it does not fit, drops the additional records, and then trailing answers. The TC
 * (truncated) flag makes resolvers retry over TCP. Resolvers without TCP support (musl before 1.2.4) still
 * receive the addresses that fit.
 */
export function encodeReply(query: Query, reply: Reply): Uint8Array {
  const most = bufferBytes(query);
  const whole = encodeWhole(query, reply);
  if (whole.length <= most) return whole;
  const encodeFirst = (count: number) =>
    encodeWhole(query, {
      ...reply,
      flags: reply.flags | (count < reply.answers.length ? TRUNCATED_RESPONSE : 0),
      answers: reply.answers.slice(0, count),
      authorities: [],
      additionals: [],
    });
  // A binary search finds the greatest number of records that fits, whatever their sizes.
  let fits = 0;
  let tooMany = reply.answers.length + 1;
  while (tooMany - fits > 1) {
    const middle = Math.floor((fits + tooMany) / 2);
    if (encodeFirst(middle).length <= most) fits = middle;
    else tooMany = middle;
  }
  return encodeFirst(fits);
}

function encodeWhole({ packet }: Query, { code, flags, answers, authorities, additionals }: Reply) {
  // The response to an EDNS query must also use EDNS (RFC 6891 §6.1.1). Like CoreDNS, echo the client's
  // cookie.
  const edns = [ednsOf(packet) ?? []].flat().map((asked) => ({
    ...asked,
    extendedRcode: 0,
    ednsVersion: 0,
    flags: asked.flags & DNSSEC_OK,
    options: asked.options.filter(({ code: option }: { code: number }) => option === COOKIE).slice(0, 1),
  }));
  const head = encodeWithQuestion({
    type: 'response',
    id: packet.id ?? 0,
    flags: ((packet.flags ?? 0) & (OPCODE | RECURSION_DESIRED | CHECKING_DISABLED)) | flags | code,
    questions: packet.questions?.slice(0, 1) ?? [],
  });
  for (const [at, count] of [answers.length, authorities.length, additionals.length + edns.length].entries())
    head.writeUInt16BE(count, 6 + 2 * at);

  const records = [...answers, ...authorities, ...additionals].map(recordBytes);
  const options = encode({ additionals: edns }).subarray(HEADER_BYTES);
  return compressNames(Buffer.concat([head, ...records, options]));
}

/** Builds the FORMERR response to an unparsable message from that message's header (RFC 1035 §4.1.1). */
export function formatError(message: Uint8Array): Uint8Array {
  const header = Uint8Array.from(message.subarray(0, HEADER_BYTES));
  header[2] = 0x80 | ((header[2] ?? 0) & 0x79);
  header[3] = FORMERR;
  return header.fill(0, 4);
}
