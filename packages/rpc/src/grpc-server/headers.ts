import type { OutgoingHttpHeaders } from 'node:http2';
import { RpcError, StatusCode } from '../status.ts';

export const CONTENT_TYPE = 'application/grpc';
export const ACCEPTED_ENCODINGS = 'identity,gzip';

/** Reports whether the content type is `application/grpc`, optionally with a codec or parameters. */
export function isGrpc(contentType: string | undefined): boolean {
  if (contentType === undefined || !contentType.startsWith(CONTENT_TYPE)) return false;
  const next = contentType[CONTENT_TYPE.length];
  return next === undefined || next === '+' || next === ';';
}

/**
 * Parses a `grpc-timeout` header, such as `100m`, into milliseconds. The format is up to eight digits and one
 * of the units H M S m u n. Returns undefined (no deadline) if the header is absent.
 */
export function timeoutMsOf(header: string | undefined): number | undefined {
  if (header === undefined) return undefined;
  const [, digits, unit] = /^(\d{1,8})([HMSmun])$/.exec(header) ?? [];
  if (digits === undefined || unit === undefined) {
    throw new RpcError(StatusCode.INTERNAL, `malformed grpc-timeout: ${JSON.stringify(header)}`);
  }
  return Number(digits) * (MS_OF_UNIT[unit] ?? 0);
}

const MS_OF_UNIT: Readonly<Record<string, number>> = { H: 3.6e6, M: 6e4, S: 1000, m: 1, u: 1e-3, n: 1e-6 };

/** Builds the trailers that end a call. Combined with `TRAILERS_ONLY`, they form a complete response. */
export function trailersOf({ code, details }: { code: number; details: string }): OutgoingHttpHeaders {
  return {
    'grpc-status': String(code),
    ...(details === '' ? {} : { 'grpc-message': percentEncoded(details) }),
  };
}

/**
 * gRPC's percent-encoding: printable ASCII except `%` is unchanged, and every other byte of the UTF-8 text
 * becomes `%XX`. Leading and trailing spaces are encoded too, because HTTP/2 does not allow them.
 */
export function percentEncoded(message: string): string {
  const text = message.slice(0, MESSAGE_LENGTH_MAX);
  if (/^(?! )[\x20-\x24\x26-\x7e]*(?<! )$/.test(text)) return text;
  let encoded = '';
  for (const byte of Buffer.from(text)) {
    const isPlain = byte > 0x20 && byte <= 0x7e && byte !== 0x25;
    encoded += isPlain ? String.fromCharCode(byte) : `%${byte.toString(16).toUpperCase().padStart(2, '0')}`;
  }
  return encoded;
}

/** The maximum length of a status message. Clients reject header blocks that are much larger. */
const MESSAGE_LENGTH_MAX = 2048;
