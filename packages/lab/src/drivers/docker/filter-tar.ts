/**
 * Selects entries of a tar stream. It passes their bytes through, because tar-stream would alter names and
 * attributes that are not UTF-8.
 */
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
  readonly isFolder: boolean;
  /** For a hard link, the path of the earlier entry that has the content. */
  readonly linkedPath: string | undefined;
}

/** Yields an archive of the entries that `isWanted` selects. Throws if the input is incomplete. */
export async function* filterTar(
  archive: AsyncIterable<Buffer>,
  isWanted: (entry: TarEntry) => boolean,
): AsyncGenerator<Buffer> {
  const input = new ByteReader(archive);
  let records: Buffer[] = [];
  let extended = new Map<string, string>();

  for (let header = await input.read(BLOCK_BYTES); header[0] !== 0; header = await input.read(BLOCK_BYTES)) {
    const type = textAt(header, 156, 1);
    const ownSize = sizeIn(header);
    records.push(header);
    if (EXTENSION_TYPES.includes(type)) {
      const body = await input.read(padded(ownSize));
      records.push(body);
      if (type === 'x') extended = paxFields(body.subarray(0, ownSize));
      else extended.set(type === 'L' ? 'path' : 'linkpath', textAt(body, 0, ownSize));
      continue;
    }

    const name = extended.get('path') ?? `${textAt(header, 345, 155)}/${textAt(header, 0, 100)}`;
    const link = extended.get('linkpath') ?? textAt(header, 157, 100);
    const isKept = isWanted({
      path: absolute(name),
      isFolder: type === FOLDER_TYPE,
      linkedPath: type === HARD_LINK_TYPE ? absolute(link) : undefined,
    });
    if (isKept) yield* records;
    for await (const part of input.parts(padded(Number(extended.get('size') ?? ownSize))))
      if (isKept) yield part;
    [records, extended] = [[], new Map()];
  }

  await input.drain();
  yield Buffer.alloc(2 * BLOCK_BYTES);
}

function absolute(name: string): string {
  return `/${name.replace(/^(\.?\/)+|\/$/g, '')}`;
}

function padded(bytes: number): number {
  return Math.ceil(bytes / BLOCK_BYTES) * BLOCK_BYTES;
}

function textAt(block: Buffer, start: number, length: number): string {
  return block.toString('utf8', start, start + length).split('\0', 1)[0] ?? '';
}

/** A size is an octal number, or a binary one if its first bit is set. */
function sizeIn(header: Buffer): number {
  if (header[124] === 0x80) return Number(header.readBigUInt64BE(128));
  return Number.parseInt(textAt(header, 124, 12), 8) || 0;
}

/** Parses records of the form "<length> <key>=<value>\n". */
function paxFields(body: Buffer): Map<string, string> {
  const fields = new Map<string, string>();
  for (let rest = body; rest.length > 0; ) {
    const length = Number.parseInt(rest.toString('latin1', 0, 20), 10);
    const [, key, value] = /^\d+ ([^=]+)=(.*)\n$/s.exec(rest.toString('utf8', 0, length)) ?? [];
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
    for (let left = bytes; left > 0; ) {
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
