/**
 * Encodes the ASN.1 values that a certificate needs in DER (X.690). Each value is a tag, a length and the
 * content. Pure.
 */

export function tagged(tag: number, ...parts: readonly Uint8Array[]): Buffer {
  const content = Buffer.concat(parts);
  const digits = digitsOf(content.length, 256);
  const length = content.length < 0x80 ? digits : [0x80 | digits.length, ...digits];
  return Buffer.concat([Buffer.of(tag, ...length), content]);
}

export const NULL = tagged(0x05);
export const TRUE = tagged(0x01, Buffer.of(0xff));
/** Encodes an INTEGER. The first bit of `bytes` is the sign. */
export const integer = (bytes: Uint8Array) => tagged(0x02, bytes);
export const bitString = (bytes: Uint8Array, unusedBits = 0) => tagged(0x03, Buffer.of(unusedBits), bytes);
export const octetString = (bytes: Uint8Array) => tagged(0x04, bytes);
export const sequence = (...values: readonly Uint8Array[]) => tagged(0x30, ...values);
export const setOfOne = (value: Uint8Array) => tagged(0x31, value);

/**
 * Encodes an OID such as `2.5.4.3`. The first two numbers are combined, and each number is written in
 * base 128.
 */
export function objectId(dotted: string): Buffer {
  const [first = 0, second = 0, ...rest] = dotted.split('.').map(Number);
  const bytes = [40 * first + second, ...rest].flatMap((number) =>
    digitsOf(number, 128).map((digit, i, all) => (i < all.length - 1 ? 0x80 | digit : digit)),
  );
  return tagged(0x06, Buffer.from(bytes));
}

/** Encodes the text as a PrintableString if its characters allow that, and as a UTF8String otherwise. */
export function text(value: string): Buffer {
  return tagged(/^[A-Za-z0-9 '()+,\-./:=?]*$/.test(value) ? 0x13 : 0x0c, Buffer.from(value));
}

/**
 * Encodes a time as RFC 5280 requires: as a UTCTime, with a two-digit year, until the end of 2049, and as a
 * GeneralizedTime after that.
 */
export function time(ms: number): Buffer {
  const digits = new Date(ms).toISOString().replaceAll(/[-:T]|\.\d+/g, '');
  return digits < '2050' ? tagged(0x17, Buffer.from(digits.slice(2))) : tagged(0x18, Buffer.from(digits));
}

function digitsOf(number: number, base: number): number[] {
  return number < base ? [number] : [...digitsOf(Math.floor(number / base), base), number % base];
}
