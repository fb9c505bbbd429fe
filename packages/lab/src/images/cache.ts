/**
 * The folder of the image cache, which all labs of a user share. It has no subfolders, so that the user can
 * delete the files that a container wrote as root.
 *
 *   <hex>        a manifest, configuration or layer, named after its digest
 *   <hex>.part   a blob that is partly downloaded
 *   <hex>.lock   exists while a process downloads the blob
 *   <hex>.json   one version of an image, and its blobs; the file is rewritten whenever a node uses the image
 *   limit        the size limit, as a Kubernetes quantity
 *   skipped      the latest pulls that did without the cache or a mirror, as JSON
 *
 * A blob only gets its final name after its digest has been verified.
 */
import { createHash, hash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { mkdir, readdir, readFile, rename, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { bytesOf, isQuantity } from '@kubelab/api';
import { replaceFile } from '@kubelab/component-base/durable-files';
import { attempt, ifMissing } from '@kubelab/component-base/errors';
import { freeChunks } from '@kubelab/component-base/free-chunks';
import { Semaphore } from '@kubelab/component-base/semaphore';
import { decodeText } from '@kubelab/component-base/text';
import { takeLock } from '../lock.ts';

export interface Blob {
  readonly digest: string;
  readonly size: number;
}

export interface CachedImage {
  /** The full name, such as `docker.io/library/nginx:latest`. */
  readonly name: string;
  /** Identifies the mirrors and the registry that the name was resolved with. */
  readonly origin: string;
  readonly architecture: string;
  /** The digest that the registry returned for the name. */
  readonly digest: string;
  readonly blobs: readonly Blob[];
}

type Entry = CachedImage & { readonly file: string; readonly usedAtMs: number };

/** What the latest pull of an image has skipped, and why. */
interface Skip {
  readonly name: string;
  readonly atMs: number;
  readonly messages: readonly string[];
}

const SKIPS_MAX = 20;
/** A prefix for an entry's origin. Unlike a new field, it also keeps version 0.6.0 from using the entry. */
const WITHHELD = 'withheld ';
const DEFAULT_LIMIT = '10Gi';
const DIGEST = /^sha256:[0-9a-f]{64}$/;
const OWN_FILE = /^[0-9a-f]{64}(\.|$)/;
const LOCK_EXPIRES_MS = 10_000;
/** An image's manifests are downloaded before its entry can be written, so new files are not garbage yet. */
const NEW_FILE_MS = 60_000;

/** The requests of one process share their result, so that they do not each wait for a stalled download. */
const ensuring = new Map<string, Promise<void>>();
/**
 * For each digest, the version of the file that this process has verified. An unchanged file is not read
 * again for the next node, whose runtime checks the digest too.
 */
const verified = new Map<string, string>();
const VERIFIED_MAX = 1000;

const recordingSkips = new Semaphore(1);

/** Reports whether the image's registry has rejected the latest request for it. */
export function isWithheld({ origin }: CachedImage): boolean {
  return String(origin).startsWith(WITHHELD);
}

export function isBlob(value: unknown): value is Blob {
  const { digest, size } = (value ?? {}) as Partial<Blob>;
  return isDigest(digest) && size !== undefined && Number.isSafeInteger(size) && size >= 0;
}

export function isDigest(value: unknown): value is string {
  return typeof value === 'string' && DIGEST.test(value);
}

/** Returns the total size of the blobs. A blob that is listed several times counts once. */
export function sizeOfBlobs(blobs: readonly Blob[]): number {
  const sizes = new Map(blobs.map(({ digest, size }) => [digest, size]));
  return sizes.values().reduce((sum, size) => sum + size, 0);
}

export class ImageCache {
  readonly path: string;

  constructor(path: string) {
    this.path = path;
  }

  /** Returns the size limit in bytes. A limit of 0 turns the cache off. */
  async limit(): Promise<number> {
    const file = join(this.path, 'limit');
    const bytes = await readFile(file).catch(ifMissing);
    const text = bytes === undefined ? DEFAULT_LIMIT : decodeText(bytes, file).trim();
    if (!isQuantity(text) || bytesOf(text) < 0) throw new Error(`${file} must contain a size, such as 10Gi`);
    return bytesOf(text);
  }

  async setLimit(quantity: string): Promise<void> {
    await this.create();
    await replaceFile(join(this.path, 'limit'), `${quantity}\n`);
    await this.shrinkTo(bytesOf(quantity));
  }

  async create(): Promise<void> {
    await mkdir(this.path, { recursive: true, mode: 0o700 });
  }

  /** Lists the images, starting with the most recently used. Damaged entries are left out. */
  async images(): Promise<Entry[]> {
    const files = (await this.#files()).filter((file) => file.endsWith('.json'));
    const entries: Entry[] = [];
    for (const file of files) {
      const text = await readFile(join(this.path, file), 'utf8').catch(ifMissing);
      const entry = attempt(() => JSON.parse(text ?? '') as Entry | null);
      const isValid = isDigest(entry?.digest) && Array.isArray(entry.blobs) && entry.blobs.every(isBlob);
      if (isValid && Number.isFinite(entry.usedAtMs)) entries.push({ ...entry, file });
    }
    return entries.toSorted((a, b) => b.usedAtMs - a.usedAtMs);
  }

  /** Records that the image is in use, which makes it the last one to be evicted. */
  async add(image: CachedImage): Promise<void> {
    const key = hash('sha256', `${image.name} ${image.origin} ${image.architecture} ${image.digest}`);
    await replaceFile(join(this.path, `${key}.json`), JSON.stringify({ ...image, usedAtMs: Date.now() }), {
      isDurable: false,
    });
  }

  /** Hides all versions of an image from its origin, or shows them again. Their files are kept. */
  async withhold(name: string, origin: string, isHidden: boolean): Promise<void> {
    const [from, to] = isHidden ? [origin, WITHHELD + origin] : [WITHHELD + origin, origin];
    for (const { file, ...entry } of await this.images())
      if (entry.name === name && entry.origin === from)
        await replaceFile(join(this.path, file), JSON.stringify({ ...entry, origin: to }));
  }

  /** Lists the images whose latest pull skipped the cache or a mirror, starting with the most recent. */
  async skips(): Promise<Skip[]> {
    const text = await readFile(join(this.path, 'skipped'), 'utf8').catch(ifMissing);
    const isValid = ({ atMs, messages }: Skip) => Number.isFinite(atMs) && Array.isArray(messages);
    return attempt(() => (JSON.parse(text ?? '') as Skip[]).filter(isValid)) ?? [];
  }

  /** Replaces what is recorded for the image. A cache that is turned off records nothing. */
  recordSkips(name: string, messages: readonly string[]): Promise<void> {
    return recordingSkips.run(async () => {
      const before = await this.skips();
      const own = messages.length === 0 ? [] : [{ name, atMs: Date.now(), messages }];
      const others = before.filter((each) => each.name !== name);
      if ((own.length === 0 && others.length === before.length) || (await this.limit()) === 0) return;

      await this.create();
      await replaceFile(join(this.path, 'skipped'), JSON.stringify([...own, ...others].slice(0, SKIPS_MAX)));
    });
  }

  /** Removes images from the list. The next `shrinkTo` deletes their blobs. */
  async forget(entries: readonly Entry[]): Promise<void> {
    for (const { file } of entries) await rm(join(this.path, file), { force: true });
  }

  /** Deletes the least recently used images until the others fit, and the files that belong to no image. */
  async shrinkTo(bytesMax: number): Promise<void> {
    const kept: Entry[] = [];
    const evicted: Entry[] = [];
    for (const entry of await this.images()) {
      const fits = sizeOfBlobs([...kept, entry].flatMap(({ blobs }) => blobs)) <= bytesMax;
      (fits ? kept : evicted).push(entry);
    }

    if (bytesMax === 0) await rm(join(this.path, 'skipped'), { force: true });
    const [keptKeys, evictedKeys] = [keysOf(kept), keysOf(evicted)];
    for (const file of await this.#files()) {
      const [key, path] = [file.slice(0, 64), join(this.path, file)];
      if (keptKeys.has(key)) continue;
      const ageMs = Date.now() - ((await stat(path).catch(ifMissing))?.mtimeMs ?? 0);
      if (bytesMax === 0 || evictedKeys.has(key) || ageMs > NEW_FILE_MS) await rm(path, { force: true });
    }
  }

  /** Returns how many bytes of the blobs are on disk, including those of unfinished downloads. */
  async bytesPresent(blobs: readonly Blob[]): Promise<number> {
    const present: Blob[] = [];
    for (const { digest } of blobs) {
      const path = this.blobPath(digest);
      // Look for the partial file first, because it may be renamed between the two calls.
      const found = (await stat(`${path}.part`).catch(ifMissing)) ?? (await stat(path).catch(ifMissing));
      present.push({ digest, size: found?.size ?? 0 });
    }
    return sizeOfBlobs(present);
  }

  async isComplete({ blobs }: CachedImage): Promise<boolean> {
    for (const { digest, size } of blobs)
      if ((await stat(this.blobPath(digest)).catch(ifMissing))?.size !== size) return false;
    return true;
  }

  blobPath(digest: string): string {
    if (!DIGEST.test(digest)) throw new Error(`invalid digest "${digest}"`);
    return join(this.path, digest.slice('sha256:'.length));
  }

  /**
   * Makes sure that the cache has an undamaged copy of the blob. Otherwise, calls `download` with the path of
   * a file to write or continue. Of all the processes that need the blob, only one downloads it.
   */
  ensureBlob(digest: string, download: (partial: string) => Promise<void>): Promise<void> {
    const path = this.blobPath(digest);
    const running =
      ensuring.get(path) ?? this.#ensureBlob(digest, download).finally(() => ensuring.delete(path));
    ensuring.set(path, running);
    return running;
  }

  async #ensureBlob(digest: string, download: (partial: string) => Promise<void>): Promise<void> {
    const path = this.blobPath(digest);
    if (await hasDigest(path, digest)) return;

    // The holder's pid says nothing, because the image servers of all labs have the same host name.
    await using _lock = await takeLock(`${path}.lock`, { expiresMs: LOCK_EXPIRES_MS });
    if (await hasDigest(path, digest)) return;
    await rm(path, { force: true });

    const partial = `${path}.part`;
    await download(partial);
    if (await hasDigest(partial, digest)) return await rename(partial, path);
    await rm(partial, { force: true });
    throw new Error(`the download of ${digest} does not match its digest`);
  }

  async #files(): Promise<string[]> {
    return ((await readdir(this.path).catch(ifMissing)) ?? []).filter((file) => OWN_FILE.test(file));
  }
}

/** Returns the beginnings of the names of the files that belong to these images. */
function keysOf(entries: readonly Entry[]): Set<string> {
  return new Set(
    entries.flatMap(({ file, blobs }) => [
      file.slice(0, 64),
      ...blobs.map(({ digest }) => digest.slice(-64)),
    ]),
  );
}

async function hasDigest(path: string, digest: string): Promise<boolean> {
  const file = await stat(path).catch(ifMissing);
  if (file === undefined) return false;
  const version = `${file.ino} ${file.size} ${file.mtimeMs}`;
  if (verified.get(digest) === version) return true;

  const sum = createHash('sha256');
  await pipeline(createReadStream(path, { highWaterMark: 1 << 18 }), freeChunks, sum).catch(ifMissing);
  if (`sha256:${sum.digest('hex')}` !== digest) return false;

  if (verified.size >= VERIFIED_MAX) verified.clear();
  verified.set(digest, version);
  return true;
}
