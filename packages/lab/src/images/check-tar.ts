/**
 * Validates an untrusted tar before it is extracted: its entries must stay inside the target folder and
 * within size limits.
 */
import { isAscii } from 'node:buffer';
import { statfs } from 'node:fs/promises';
import { posix } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { harmless } from '@kubelab/component-base/errors';
import { type Extract, extract, type Header } from 'tar-stream';
import { pathOf, paxFields } from './filter-tar.ts';

/** Names have one character for each byte, so that two names that are not UTF-8 do not look the same. */
export interface TarRules {
  /** The archive's name in messages. */
  readonly file: string;
  readonly entriesMax: number;
  readonly bytesMax: number;
  /**
   * Reports whether the entry is data that belongs to a pod. Such an entry may be a device file, or a link to
   * any path, because only pods follow those links.
   */
  readonly isOfPods?: (name: string) => boolean;
  /**
   * If true, any entry may be a symbolic link that points inside the archive. This does not restrict pod
   * data, whose links may point anywhere.
   */
  readonly mayLinkInside?: boolean;
  /** If true, names may be too long for tar to unpack them. For archives that are only stored. */
  readonly mayHaveLongNames?: boolean;
  /** Returns the rules for an entry that is itself a tar archive. */
  readonly inner?: (name: string) => TarRules | undefined;
}

/** Thrown if a tar archive is readable but violates the `TarRules` or a size limit. */
export class TarRefusal extends Error {}

/** Linux's limit for a path, without the null byte. */
const NAME_BYTES_MAX = 4095;
/** Limits the total size of symlink names, because they are kept in memory. */
const LINK_NAMES_BYTES_MAX = 64 << 20;
/**
 * How many bytes an archive may have in addition to its entries' contents, to allow for headers, padding and
 * read-ahead. An archive with more is rejected.
 */
const SLACK_BYTES = 8 << 20;

/** Returns the free space on this folder's file system, in bytes. */
export async function freeBytes(folder: string): Promise<number> {
  const { bavail, bsize } = await statfs(folder);
  return bavail * bsize;
}

/** Reads the tar to its end. Throws a `TarRefusal` at the header of the first entry that breaks a rule. */
export async function checkTar(parts: AsyncIterable<Uint8Array>, rules: TarRules): Promise<void> {
  const check = new EntryCheck(rules);
  const entries = extractBytes();
  let failure: unknown;
  let reading: Promise<void> | undefined;
  let bytesLeft = SLACK_BYTES;
  entries.on('entry', (header, content, next) => {
    content.on('error', harmless('the pipeline reports it'));
    bytesLeft = (header.size ?? 0) + SLACK_BYTES;
    const read = async () => {
      const name = check.take(header);
      const inner = rules.inner?.(name);
      if (inner !== undefined) await checkTar(content as AsyncIterable<Uint8Array>, inner);
      else await new Promise<void>((resolve) => content.on('end', resolve).on('close', resolve).resume());
    };
    reading = read().then(
      () => next(),
      (error: Error) => {
        // The refusal of an inner archive also closes this one, which the pipeline may report first.
        failure ??= error;
        next(error);
      },
    );
  });
  async function* counted(): AsyncGenerator<Uint8Array> {
    for await (const part of parts) {
      bytesLeft -= part.length;
      if (bytesLeft < 0)
        throw new TarRefusal(`${rules.file} was rejected: it contains too much data outside its tar entries`);
      yield part;
    }
  }
  await pipeline(counted, entries).catch(async (error: unknown) => {
    await reading;
    throw failure instanceof TarRefusal ? failure : error;
  });
}

/** tar-stream has an option for the encoding of names, but always decodes those in PAX headers as UTF-8. */
function extractBytes(): Extract {
  const entries = extract({ filenameEncoding: 'latin1' } as object) as Extract & PaxInternals;
  const decode = entries._decodeLongHeader.bind(entries);
  entries._decodeLongHeader = (body) => {
    decode(body);
    if (entries._header.type !== 'pax-header' || isAscii(body)) return;
    Object.assign(entries._pax, Object.fromEntries(paxFields(body)));
  };
  return entries;
}

interface PaxInternals {
  _header: { readonly type: string };
  _pax: Record<string, string>;
  _decodeLongHeader(body: Buffer): void;
}

/** Reports whether a path is absolute or contains `..`. */
export function leadsOut(path: string): boolean {
  return path.startsWith('/') || path.split('/').includes('..');
}

class EntryCheck {
  readonly #rules: TarRules;
  readonly #links = new Set<string>();
  #linkNamesBytes = 0;
  #count = 0;
  #bytes = 0;

  constructor(rules: TarRules) {
    this.#rules = rules;
  }

  /** Checks the entry, and returns its normalized name. */
  take(header: Header): string {
    const { entriesMax, bytesMax, isOfPods, mayLinkInside } = this.#rules;
    if (++this.#count > entriesMax) this.#refuse(`it has more than ${entriesMax} entries`);
    this.#bytes += header.size ?? 0;
    if (!(this.#bytes <= bytesMax))
      this.#refuse(`its unpacked size exceeds the available ${(bytesMax / 2 ** 30).toFixed(1)} GiB`);
    // A sparse file has its real name in an extended header.
    const pax = header.pax as Readonly<Record<string, string>> | null | undefined;
    const name = this.#inside(pax?.['GNU.sparse.name'] ?? header.name);
    const { type, linkname } = header;
    if (type === 'file' || type === 'directory') return name;
    const isFree = isOfPods?.(name) === true;
    const target = this.#short(linkname ?? '');
    const link = `the link ${JSON.stringify(name)} to ${JSON.stringify(target)}`;
    if (type === 'link') {
      // A hard link to a symbolic link is a symbolic link too.
      const isOfLink = this.#links.has(shortest(target));
      const first = isOfLink ? shortest(target) : this.#inside(target);
      if (!isFree && (isOfLink || isOfPods?.(first) === true))
        this.#refuse(`${link} points outside the archive`);
      if (isOfLink) this.#addLink(name);
    } else if (type === 'symlink') {
      // `..` is only allowed at the start of a link's target. A `..` that comes after another symlink in the
      // path could escape the archive.
      const isInside =
        !leadsOut(target.replace(/^(\.\.\/)*/, '')) && !leadsOut(posix.join(posix.dirname(name), target));
      if (!isFree && !(mayLinkInside === true && isInside))
        this.#refuse(`${link} points outside the archive`);
      this.#addLink(name);
    } else if (!isFree || !type) this.#refuse(`${JSON.stringify(name)} is neither a file nor a folder`);
    return name;
  }

  #short(path: string): string {
    if (path.length > NAME_BYTES_MAX && this.#rules.mayHaveLongNames !== true)
      this.#refuse(
        `the name ${JSON.stringify(`${path.slice(0, 120)}...`)} is longer than ${NAME_BYTES_MAX} bytes`,
      );
    return path;
  }

  #inside(path: string): string {
    if (leadsOut(this.#short(path))) this.#refuse(`${JSON.stringify(path)} points outside the archive`);
    const name = shortest(path);
    // Such an entry cannot be created, so it cannot escape either.
    if (name.length > NAME_BYTES_MAX) return name;
    for (let above = name; above !== '.'; above = posix.dirname(above))
      if (this.#links.has(above))
        this.#refuse(`${JSON.stringify(path)} points outside the archive through a link`);
    return name;
  }

  #addLink(name: string): void {
    this.#links.add(name);
    this.#linkNamesBytes += name.length;
    if (this.#linkNamesBytes > LINK_NAMES_BYTES_MAX) this.#refuse('its link names exceed 64 MiB in total');
  }

  #refuse(why: string): never {
    throw new TarRefusal(`${this.#rules.file} was rejected: ${pathOf(why)}`);
  }
}

function shortest(path: string): string {
  return posix.normalize(path).replace(/\/$/, '');
}
