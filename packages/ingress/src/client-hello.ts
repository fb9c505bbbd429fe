/**
 * Reads the SNI host name from the first bytes of a TLS connection, so that the connection can be forwarded
 * without being decrypted (RFC 8446 §4.1.2, RFC 6066 §3).
 */

const HANDSHAKE = 0x16;
const CLIENT_HELLO = 1;
const SERVER_NAME = 0;
/** A longer ClientHello is not parsed. */
export const HELLO_BYTES_MAX = 16_384 + 5;

/**
 * Returns the SNI host name in lower case, '' if the client sent none, or undefined if more bytes are needed.
 */
export function serverNameOf(bytes: Buffer): string | undefined {
  if (bytes.length < 5) return undefined;
  const end = 5 + bytes.readUInt16BE(3);
  if (bytes[0] !== HANDSHAKE || end > HELLO_BYTES_MAX) return '';
  if (bytes.length < end) return undefined;
  try {
    return readServerName(bytes.subarray(5, end));
  } catch (error) {
    if (error instanceof RangeError) return ''; // A length points past the end of the message.
    throw error;
  }
}

function readServerName(hello: Buffer): string {
  if (hello[0] !== CLIENT_HELLO) return '';
  // Skip the message type and length (4 bytes), the version (2) and the random bytes (32).
  let at = 4 + 2 + 32;
  at += 1 + hello.readUInt8(at); // session
  at += 2 + hello.readUInt16BE(at); // ciphers
  at += 1 + hello.readUInt8(at); // compression
  if (at >= hello.length) return '';
  const end = at + 2 + hello.readUInt16BE(at);
  at += 2;
  while (at + 4 <= end) {
    const [type, length] = [hello.readUInt16BE(at), hello.readUInt16BE(at + 2)];
    at += 4;
    // The SNI extension holds a list of names of different types. Host name is the only defined type, so read
    // the first entry.
    if (type === SERVER_NAME && length > 5)
      return hello.toString('latin1', at + 5, at + 5 + hello.readUInt16BE(at + 3)).toLowerCase();
    at += length;
  }
  return '';
}
