import { encode, type OptAnswer, type Packet, TRUNCATED_RESPONSE } from 'dns-packet';
import { compressNames } from './compress.ts';

/** The size of a datagram without EDNS (RFC 1035 §4.2.1). */
const UDP_BYTES = 512;
/** The largest datagram that this server accepts and sends. It fits every link without fragmentation. */
const EDNS_BYTES = 1232;

/**
 * Encodes a response. If it does not fit into a datagram, drops the additional records, and then trailing answers. The TC (truncated) flag
 * makes resolvers retry over TCP. Resolvers without TCP support (musl before 1.2.4) still receive the addresses that fit.
 */
export function encodeAnswer(packet: Packet, query: Packet, transport: 'udp' | 'tcp'): Uint8Array {
  const edns = query.additionals?.find(({ type }) => type === 'OPT');
  const complete = edns === undefined ? packet : withEdns(packet);
  const whole = compressNames(encode(complete));
  if (transport === 'tcp') return whole;
  const most =
    edns !== undefined && 'udpPayloadSize' in edns ? Math.max(UDP_BYTES, edns.udpPayloadSize) : UDP_BYTES;
  if (whole.length <= most) return whole;

  const bare = { ...packet, additionals: [], authorities: [] };
  const encodeFirst = (count: number) => {
    const answers = (packet.answers ?? []).slice(0, count);
    const isWhole = answers.length === packet.answers?.length;
    const part = { ...bare, answers, flags: (packet.flags ?? 0) | (isWhole ? 0 : TRUNCATED_RESPONSE) };
    return compressNames(encode(edns === undefined ? part : withEdns(part)));
  };
  // A binary search finds the greatest number of records that fits, whatever their sizes.
  let fits = 0;
  let tooMany = (packet.answers?.length ?? 0) + 1;
  while (tooMany - fits > 1) {
    const middle = Math.floor((fits + tooMany) / 2);
    if (encodeFirst(middle).length <= most) fits = middle;
    else tooMany = middle;
  }
  return encodeFirst(fits);
}

/** Adds an OPT record, because the response to an EDNS query must also use EDNS (RFC 6891 §6.1.1). */
function withEdns(packet: Packet): Packet {
  const own: OptAnswer = {
    type: 'OPT',
    name: '.',
    udpPayloadSize: EDNS_BYTES,
    extendedRcode: 0,
    ednsVersion: 0,
    flags: 0,
    flag_do: false,
    options: [],
  };
  return { ...packet, additionals: [...(packet.additionals ?? []), own] };
}
