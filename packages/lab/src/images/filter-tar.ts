/**
 * Selects entries of a tar stream. It passes their bytes through, because tar-stream would alter names and
 * attributes that are not UTF-8.
 */
import { crc32 } from 'node:zlib';

const BLOCK_BYTES = 512;
const HARD_LINK_TYPE = '1';
const FOLDER_TYPE = '5';
/**
 * The types of the records that describe the next entry: a PAX header, and GNU's long name and long link
 * target.
 */
const EXTENSION_TYPES = ['x', 'L', 'K'];

export interface TarEntry {
  /** The absolute path, without a trailing slash. */
  readonly path: string;
  /** The path with one character for each byte, which also tells apart names that are not UTF-8. */
  readonly key: string;
  readonly isFolder: boolean;
  /** For a hard link, the key of the earlier entry that has the content. */
  readonly linkedKey: string | undefined;
}

export interface TarFile extends TarEntry {
  /** Covers the type, owner, mode and content. */
  readonly fingerprint: string;
  readonly modifiedSeconds: number;
}

/** Returns whether to keep an entry, or the key of the path under which to keep it. */
export type Selector = (entry: TarEntry) => boolean | string;

/**
 * Yields an archive of the selected entries, and adds every entry to `files` by its key. Throws if the input
 * is incomplete.
 */
export async function* filterTar(
  archive: AsyncIterable<Buffer>,
  select: Selector,
  files = new Map<string, TarFile>(),
): AsyncGenerator<Buffer> {
  const input = new ByteReader(archive);
  let records: Buffer[] = [];
  let extended = new Map<string, string>();

  for (let header = await input.read(BLOCK_BYTES); header[0] !== 0; header = await input.read(BLOCK_BYTES)) {
    const type = textAt(header, 156, 1);
    const ownSize = numberAt(header, 124, 12);
    records.push(header);
    if (EXTENSION_TYPES.includes(type)) {
      const body = await input.read(padded(ownSize));
      records.push(body);
      if (type === 'x') extended = paxFields(body.subarray(0, ownSize));
      else extended.set(type === 'L' ? 'path' : 'linkpath', textAt(body, 0, ownSize));
      continue;
    }

    const key = absolute(extended.get('path') ?? `${textAt(header, 345, 155)}/${textAt(header, 0, 100)}`);
    const link = extended.get('linkpath') ?? textAt(header, 157, 100);
    const linkedKey = type === HARD_LINK_TYPE ? absolute(link) : undefined;
    const entry = { path: pathOf(key), key, isFolder: type === FOLDER_TYPE, linkedKey };
    const choice = select(entry);
    if (choice === true) yield* records;
    else if (choice !== false) yield* withPaxFields(header, extended.set('path', choice.slice(1)));

    const size = Number(extended.get('size') ?? ownSize);
    let checksum = 0;
    for await (const part of input.parts(padded(size))) {
      checksum = crc32(part, checksum);
      if (choice !== false) yield part;
    }

    const owner = [
      extended.get('uid') ?? numberAt(header, 108, 8),
      extended.get('gid') ?? numberAt(header, 116, 8),
    ];
    const own = [type, ...owner, numberAt(header, 100, 8) & 0o7777, size, checksum, link].join(' ');
    const fingerprint = files.get(linkedKey ?? '')?.fingerprint ?? own;
    files.set(key, { ...entry, fingerprint, modifiedSeconds: numberAt(header, 136, 12) });
    [records, extended] = [[], new Map()];
  }

  await input.drain();
  yield Buffer.alloc(2 * BLOCK_BYTES);
}

export function pathOf(key: string): string {
  return Buffer.from(key, 'latin1').toString();
}

function absolute(name: string): string {
  return `/${name.replace(/^(\.?\/)+|\/$/g, '')}`;
}

function padded(bytes: number): number {
  return Math.ceil(bytes / BLOCK_BYTES) * BLOCK_BYTES;
}

function textAt(block: Buffer, start: number, length: number): string {
  return block.toString('latin1', start, start + length).split('\0', 1)[0] ?? '';
}

/** A number is octal, or binary if its first bit is set. */
function numberAt(header: Buffer, start: number, length: number): number {
  if (header[start] === 0x80) return header.readUIntBE(start + length - 6, 6);
  return Number.parseInt(textAt(header, start, length), 8) || 0;
}

/** Returns the records of a PAX header with these fields, followed by the entry's own header. */
function withPaxFields(header: Buffer, fields: ReadonlyMap<string, string>): Buffer[] {
  const lines = [...fields].map(([key, value]) => {
    const rest = ` ${key}=${value}\n`;
    // The length includes its own digits.
    return `${rest.length + String(rest.length + String(rest.length).length).length}${rest}`;
  });
  const body = lines.join('');

  const pax = Buffer.from(header);
  pax.write(`${body.length.toString(8).padStart(11, '0')}\0`, 124);
  pax.write('        x', 148);
  const sum = pax.reduce((total, byte) => total + byte, 0);
  pax.write(`${sum.toString(8).padStart(6, '0')}\0`, 148);
  return [pax, Buffer.from(body.padEnd(padded(body.length), '\0'), 'latin1'), header];
}

/** Parses records of the form "<length> <key>=<value>\n". */
export function paxFields(body: Buffer): Map<string, string> {
  const fields = new Map<string, string>();
  for (let rest = body; rest.length > 0;) {
    const length = Number.parseInt(rest.toString('latin1', 0, 20), 10);
    const [, key, value] = /^\d+ ([^=]+)=(.*)\n$/s.exec(rest.toString('latin1', 0, length)) ?? [];
    if (key === undefined || value === undefined) throw new Error('the archive has an invalid PAX header');
    fields.set(key, value);
    rest = rest.subarray(length);
  }
  return fields;
}

class ByteReader {
  readonly #source: AsyncIterator<Buffer, undefined>;
  #unread: Buffer = Buffer.alloc(0);

  constructor(source: AsyncIterable<Buffer, undefined>) {
    this.#source = source[Symbol.asyncIterator]();
  }

  async *parts(bytes: number): AsyncGenerator<Buffer> {
    for (let left = bytes; left > 0;) {
      if (this.#unread.length === 0) {
        const { value } = await this.#source.next();
        if (value === undefined) throw new Error('the archive is incomplete');
        this.#unread = value;
      }
      const part = this.#unread.subarray(0, left);
      this.#unread = this.#unread.subarray(part.length);
      left -= part.length;
      yield part;
    }
  }

  async read(bytes: number): Promise<Buffer> {
    const parts: Buffer[] = [];
    for await (const part of this.parts(bytes)) parts.push(part);
    return Buffer.concat(parts);
  }

  /** Reads the rest of the input, so that its writer can exit. */
  async drain(): Promise<void> {
    while ((await this.#source.next()).done !== true);
  }
}
