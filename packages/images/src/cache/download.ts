/** Downloads the parts of an image that a runtime asks for, and passes them on while they arrive. */
import { createReadStream, createWriteStream } from 'node:fs';
import { open, readFile, rm, stat } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import { pipeline } from 'node:stream/promises';
import { setTimeout as delay } from 'node:timers/promises';
import { SilenceError } from '@kubelab/component-base/download';
import { hasCode, ifMissing } from '@kubelab/component-base/errors';
import { freeChunks } from '@kubelab/component-base/free-chunks';
import { Semaphore } from '@kubelab/component-base/semaphore';
import {
  type Blob,
  type CachedImage,
  freeBytes,
  type ImageCache,
  isBlob,
  sizeOfBlobs,
} from '@kubelab/lab/images';
import { MANIFEST_BYTES_MAX, type RegistryClient, RegistryError } from './registry-client.ts';

/** The fields of an image index or an image manifest that the cache reads. */
export interface Manifest {
  readonly manifests?: readonly Descriptor[];
  readonly config?: unknown;
  readonly layers?: readonly unknown[];
}

interface Descriptor extends Blob {
  readonly platform?: { readonly os?: string; readonly architecture?: string; readonly variant?: string };
}

export const CHUNK_BYTES = 1 << 18;
const POLL_MS = 50;
const PARALLEL_DOWNLOADS = 3;
/** The cache leaves this much disk space for the lab, and twice an image's size for a node to unpack it. */
const RESERVED_BYTES = 1 << 30;
/** Every amd64 or arm64 processor can run these variants. */
const BASE_VARIANTS = new Set([undefined, '', 'v1', 'v8']);

/** Downloads for several nodes add to the same entry, so they take turns. */
const recording = new Semaphore(1);

/** Returns the manifests of an index that any node with this architecture can run. Pure. */
export function portableManifests({ manifests = [] }: Manifest, architecture: string): Descriptor[] {
  return manifests.filter(
    ({ platform }) =>
      platform?.os === 'linux' &&
      platform.architecture === architecture &&
      BASE_VARIANTS.has(platform.variant),
  );
}

export function isStall(error: unknown): boolean {
  return error instanceof SilenceError && error.isConnected;
}

/** One version of an image, for one pull. Only files that the image's own manifests list are downloaded. */
export class Download {
  readonly #cache: ImageCache;
  readonly #image: Omit<CachedImage, 'blobs'>;
  readonly #clients: readonly RegistryClient[];
  readonly #silenceMs: number;
  readonly #failure = new AbortController();
  /** The manifests that a runtime may ask for. */
  readonly #offered = new Map<string, Descriptor>();
  /** The manifests that have been read, and the configurations and layers that they list. */
  readonly #manifests = new Map<string, Blob>();
  readonly #contents = new Map<string, Blob>();
  /** False while only an index or attestations have been read. */
  #isRunnable = false;

  /** Without `clients`, only the files that are already in the cache can be read. */
  constructor(
    cache: ImageCache,
    image: Omit<CachedImage, 'blobs'>,
    clients: readonly RegistryClient[],
    silenceMs: number,
  ) {
    this.#cache = cache;
    this.#image = image;
    this.#clients = clients;
    this.#silenceMs = silenceMs;
    this.#offered.set(image.digest, { digest: image.digest, size: MANIFEST_BYTES_MAX });
  }

  /**
   * Aborted with the first error. That ends all transfers, because the node's own pull now needs the link.
   */
  get failure(): AbortSignal {
    return this.#failure.signal;
  }

  async progress(): Promise<{ bytes?: number; totalBytes?: number }> {
    const blobs = [...this.#contents.values()];
    return this.#isRunnable
      ? { bytes: await this.#cache.bytesPresent(blobs), totalBytes: sizeOfBlobs(blobs) }
      : {};
  }

  /**
   * Puts a manifest into the cache, and adds what it lists to the image. Returns undefined if it is not the
   * image's.
   */
  async readManifest(digest: string): Promise<Manifest | undefined> {
    const descriptor = this.#offered.get(digest);
    if (descriptor === undefined) return undefined;

    return this.#orFail(async () => {
      await this.#cache.create();
      await this.#ensure('manifests', { digest, size: MANIFEST_BYTES_MAX });
      const text = await readFile(this.#cache.blobPath(digest));
      const manifest = JSON.parse(text.toString()) as Manifest;
      const listed = manifest.manifests ?? [manifest.config, ...(manifest.layers ?? [])];
      if (!listed.every(isBlob)) throw new Error('the cache does not support the format of this image');

      const isIndex = manifest.manifests !== undefined;
      this.#manifests.set(digest, { digest, size: text.length });
      for (const each of listed) (isIndex ? this.#offered : this.#contents).set(each.digest, each);
      this.#isRunnable ||= !isIndex && descriptor.platform?.os !== 'unknown';
      if (this.#isRunnable) await recording.run(() => this.#record());
      return manifest;
    });
  }

  /** Returns a configuration or a layer, or undefined if no manifest has listed it. */
  readBlob(digest: string): { readonly size: number; readonly chunks: AsyncIterable<Buffer> } | undefined {
    const blob = this.#contents.get(digest);
    return blob && { size: blob.size, chunks: this.#follow(blob) };
  }

  /**
   * Downloads what the runtime has not asked for, such as layers that its node already had. A runtime that
   * has not even asked for a manifest gets the usual one for its architecture.
   */
  async complete(): Promise<void> {
    const { digest, architecture } = this.#image;
    if (!this.#isRunnable) {
      const [usual] = portableManifests((await this.readManifest(digest)) ?? {}, architecture);
      if (usual !== undefined) await this.readManifest(usual.digest);
    }
    if (!this.#isRunnable) throw new Error(`the image has no manifest for linux/${architecture}`);

    const slots = new Semaphore(PARALLEL_DOWNLOADS);
    const ensure = (blob: Blob) => slots.run(() => this.#orFail(() => this.#ensure('blobs', blob)));
    await Promise.all(this.#contents.values().map(ensure));
  }

  /**
   * Yields a blob while it is downloaded, by this process or another. IMG-2: its last byte waits for the
   * digest.
   */
  async *#follow(blob: Blob): AsyncGenerator<Buffer> {
    const path = this.#cache.blobPath(blob.digest);
    const isVerified = this.#orFail(() => this.#ensure('blobs', blob)).then(() => true);

    let start = 0;
    while (!(await Promise.race([isVerified, delay(POLL_MS, false)]))) {
      await using partial = await open(`${path}.part`).catch(ifMissing);
      if (partial === undefined || start >= blob.size - 1) continue;
      const range = { start, end: blob.size - 2, highWaterMark: CHUNK_BYTES };
      for await (const chunk of partial.createReadStream(range) as AsyncIterable<Buffer>) {
        start += chunk.length;
        yield chunk;
      }
    }
    yield* createReadStream(path, { start, highWaterMark: CHUNK_BYTES });
  }

  /** Keeps the files that other runtimes have needed for this image. */
  async #record(): Promise<void> {
    const { name, origin, architecture, digest } = this.#image;
    const known = (await this.#cache.images()).find(
      (each) =>
        each.name === name &&
        each.origin === origin &&
        each.architecture === architecture &&
        each.digest === digest,
    );
    const all = [...(known?.blobs ?? []), ...this.#manifests.values(), ...this.#contents.values()];
    const blobs = new Map(all.map((each) => [each.digest, { digest: each.digest, size: each.size }]));
    await makeRoom(this.#cache, { ...this.#image, blobs: [...blobs.values()] });
  }

  /** IMG-2: `ensureBlob` verifies the digest of a cached blob, and of a new one. */
  #ensure(kind: 'manifests' | 'blobs', { digest, size }: Blob): Promise<void> {
    const limits = { silenceMs: this.#silenceMs, signal: this.failure };
    return this.#cache.ensureBlob(digest, async (partial) => {
      for (const client of this.#clients) {
        try {
          return await downloadFile(partial, size, (offset) => client.open(kind, digest, offset, limits));
        } catch (error) {
          if (isStall(error) || client === this.#clients.at(-1)) throw error;
        }
      }
      throw new Error(`${digest} is not in the cache`);
    });
  }

  #orFail<T>(work: () => Promise<T>): Promise<T> {
    return work().catch((error: unknown) => {
      this.#failure.abort(error);
      throw this.failure.reason;
    });
  }
}

async function makeRoom(cache: ImageCache, image: CachedImage): Promise<void> {
  const [size, limit] = [sizeOfBlobs(image.blobs), await cache.limit()];
  if (size > limit) throw new Error('the image is larger than the limit of the cache');

  const missing = size - (await cache.bytesPresent(image.blobs));
  if (missing > 0 && (await freeBytes(cache.path)) < missing + 2 * size + RESERVED_BYTES)
    throw new Error('the disk is too full to cache the image');

  await cache.add(image);
  await cache.shrinkTo(limit);
}

/** Continues the file where an earlier attempt stopped, and retries for as long as it keeps growing. */
async function downloadFile(
  path: string,
  bytesMax: number,
  request: (offset: number) => Promise<IncomingMessage>,
): Promise<void> {
  const sizeNow = async () => (await stat(path).catch(ifMissing))?.size ?? 0;
  for (let offset = await sizeNow(); offset < bytesMax;) {
    try {
      const response = await request(offset).catch((error: unknown) => {
        if (error instanceof RegistryError && error.status === 416) return request(0);
        throw error;
      });
      const start = response.statusCode === 206 ? offset : 0;
      const file = createWriteStream(path, { flags: start > 0 ? 'a' : 'w' });
      return await pipeline(response, limitedTo(bytesMax - start), freeChunks, file);
    } catch (error) {
      const size = await sizeNow();
      // Give the space back, because the lab needs it more than the cache does.
      const isDiskFull = hasCode(error, 'ENOSPC', 'EDQUOT');
      if (isDiskFull) await rm(path, { force: true });
      if (isDiskFull || isStall(error) || size <= offset) throw error;
      offset = size;
    }
  }
}

function limitedTo(bytesMax: number) {
  return async function* (chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    let bytes = 0;
    for await (const chunk of chunks) {
      bytes += chunk.length;
      if (bytes > bytesMax) throw new Error('the registry sent more data than the manifest lists');
      yield chunk;
    }
  };
}
