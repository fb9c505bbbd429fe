/**
 * Converts names between their wire form and text. A label may contain any byte, so dots, backslashes and
 * unprintable bytes are written as `\DDD` (RFC 1035 §5.1). `dns-packet` would change such labels.
 */
const LABEL_BYTES_MAX = 63;
const NAME_BYTES_MAX = 255;
export const POINTER = 0xc000;

/** Reads a name, which may be compressed. `next` is the offset after it. Throws if the name is invalid. */
export function readName(message: Buffer, start: number): { readonly name: string; readonly next: number } {
  const labels: string[] = [];
  let next: number | undefined;
  let [at, earliest, bytes] = [start, start, 1];
  for (let length = message.readUInt8(at); length > 0; length = message.readUInt8(at)) {
    if (length > LABEL_BYTES_MAX) {
      next ??= at + 2;
      at = message.readUInt16BE(at) - POINTER;
      // Pointers only lead backwards, so they cannot form a loop.
      if (at < 0 || at >= earliest) throw new Error('invalid pointer in a name');
      earliest = at;
    } else {
      bytes += 1 + length;
      if (bytes > NAME_BYTES_MAX) throw new Error('a name is too long');
      labels.push(message.toString('latin1', at + 1, at + 1 + length).replaceAll(/[^!-~]|[.\\]/g, escaped));
      at += 1 + length;
    }
  }
  return { name: labels.join('.') || '.', next: next ?? at + 1 };
}

/** Returns the uncompressed wire form of a name. */
export function nameBytes(name: string): Buffer {
  const labels = labelsOf(name).filter((label) => label !== '');
  return Buffer.from(
    `${labels.map((label) => String.fromCharCode(label.length) + label).join('')}\0`,
    'latin1',
  );
}

/** Whether the name fits into a message. */
export function isDomainName(name: string): boolean {
  const isLabel = (label: string) => label !== '' && label.length <= LABEL_BYTES_MAX;
  return name === '.' || (labelsOf(name).every(isLabel) && nameBytes(name).length <= NAME_BYTES_MAX);
}

export const escaped = (char: string): string => `\\${String(char.charCodeAt(0)).padStart(3, '0')}`;

/** Returns the labels with one character for each byte. */
function labelsOf(name: string): string[] {
  return Buffer.from(name)
    .toString('latin1')
    .split('.')
    .map((label) => label.replaceAll(/\\(\d{3})/g, (_, code) => String.fromCharCode(Number(code))));
}
