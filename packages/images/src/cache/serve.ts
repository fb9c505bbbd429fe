/**
 * Serves the image cache to kubelets. docs/internals/adr/0077-image-cache.md explains the design.
 *
 * - `/v1/cache/resolve?name=&architecture=&mirrors=` asks the registry for the image's digest. It returns
 *   `{digest, cached, cachedManifest, problem, skippedMirrors}`, or 404 and `{problem}` if the node must pull
 *   the image directly. `mirrors` is `cidrs` or `ns`, for the ways in which runtimes treat mirrors
 *   differently.
 * - `/v1/cache/download?name=&architecture=&mirrors=&digest=&silenceMs=&mode=` returns lines of JSON: `{id}`
 *   when the runtime can begin, `{bytes, totalBytes}` twice a second, and `{error, isStalled}` on failure.
 *   The kubelet disconnects when its runtime has finished. `mode` is `online`, or `offline` to use only what
 *   is cached.
 * - `/v1/cache/manifests?digest=` and `/v1/cache/blobs?digest=` return a file from the cache. With `&id=`,
 *   that download fetches the file if it is missing.
 * - `/v1/cache/report?name=&skipped=` stores what a pull has skipped, for `kubelab cache`.
 */
import { hash, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { open, readFile } from 'node:fs/promises';
import type { ServerResponse } from 'node:http';
import { pipeline } from 'node:stream/promises';
import { setTimeout as delay } from 'node:timers/promises';
import { normalizeImage, parseImageName } from '@kubelab/api/image-name';
import { attempt, expecting, ifMissing } from '@kubelab/component-base/errors';
import { freeChunks } from '@kubelab/component-base/free-chunks';
import { type CachedImage, ImageCache, isDigest } from '@kubelab/lab/images';
import { chooseSource, describe, type Source } from './choose-source.ts';
import { CHUNK_BYTES, Download, isStall, type Manifest, portableManifests } from './download.ts';
import { openRepository, type Repository } from './endpoints.ts';
import { MANIFEST_BYTES_MAX, type RegistryClient, RegistryError } from './registry-client.ts';

export interface CacheOptions {
  readonly cacheDir: string;
  /** The folder with the registry settings: `node.json` and `certs/`. */
  readonly configDir: string;
  /** How long a server may take to answer a request for a digest. */
  readonly resolveSilenceMs?: number;
  /** Tests replace this to reach a registry on loopback. */
  readonly connect?: typeof openRepository;
}

interface Image extends Repository {
  readonly name: string;
  readonly architecture: string;
  /** The tag, or the digest. */
  readonly reference: string;
}

const RESOLVE_SILENCE_MS = 6000;
/** For kubelets that do not send their own limit. */
const DOWNLOAD_SILENCE_MS = 5 * 60_000;
/** A node may queue a download for a while after it has resolved the name. */
const SOURCE_KEPT_MS = 10 * 60_000;
const PROGRESS_MS = 500;
const NAME = /^[\w.:-]+\/[a-z0-9][a-z0-9._/-]*(:\w[\w.-]*)?(@sha256:[0-9a-f]{64})?$/;

export class CacheServer {
  readonly #options: CacheOptions;
  readonly #cache: ImageCache;
  /** The source that was last chosen for each name. */
  readonly #sources = new Map<string, Source>();
  /** The downloads that a kubelet is following, by ID. */
  readonly #downloads = new Map<string, { readonly download: Download; readonly closed: Promise<unknown> }>();

  constructor(options: CacheOptions) {
    this.#options = options;
    this.#cache = new ImageCache(options.cacheDir);
  }

  async serve({ pathname, searchParams: query }: URL, response: ServerResponse): Promise<void> {
    const [route, digest] = [pathname.slice('/v1/cache/'.length), query.get('digest')];
    if ((route === 'manifests' || route === 'blobs') && isDigest(digest))
      return this.#send(route, digest, query.get('id') ?? '', response);

    const image = parseImage(query);
    if (image === undefined) return sendJson(response, 404, { problem: 'it does not support this name' });
    if (route === 'resolve') return sendJson(response, ...(await this.#resolve(image)));
    if (route === 'download' && isDigest(digest)) return this.#download(image, digest, query, response);
    if (route !== 'report') return void response.writeHead(404).end();

    await this.#cache.recordSkips(image.name, query.getAll('skipped'));
    sendJson(response, 200, {});
  }

  /** `cached` is the digest of the best version that can be used without a download. */
  async #resolve(image: Image): Promise<[status: number, body: object]> {
    let clients: RegistryClient[];
    try {
      if ((await this.#cache.limit()) === 0) throw new Error('it is turned off');
      clients = await this.#connect(image);
    } catch (error) {
      return [404, { problem: describe(error) }];
    }

    const skippedMirrors: string[] = [];
    const origin = originOf(clients);
    try {
      const { digest } = await this.#choose(image, clients, (message) => skippedMirrors.push(message));
      await this.#cache.withhold(image.name, origin, false);
      return [200, { digest, ...(await this.#bestVersion(image, origin, digest)), skippedMirrors }];
    } catch (error) {
      const problem = describe(error);
      if (!(error instanceof RegistryError && [401, 403, 404].includes(error.status)))
        return [200, { ...(await this.#bestVersion(image, origin)), problem, skippedMirrors }];

      // The image was deleted or is private, so an old copy must not be used while the registry is
      // unreachable.
      if (error.isFromRegistry) await this.#cache.withhold(image.name, origin, true);
      return [404, { problem: `the image is not public, or its registry is failing: ${problem}` }];
    }
  }

  #connect(image: Image): Promise<RegistryClient[]> {
    const { configDir, connect = openRepository } = this.#options;
    return connect(configDir, image);
  }

  async #choose({ name, reference }: Image, clients: RegistryClient[], onSkip: (message: string) => void) {
    const { resolveSilenceMs = RESOLVE_SILENCE_MS } = this.#options;
    const source = await chooseSource(clients, reference, resolveSilenceMs, onSkip);
    this.#sources.set(name, source);
    setTimeout(
      () => this.#sources.get(name) === source && this.#sources.delete(name),
      SOURCE_KEPT_MS,
    ).unref();
    return source;
  }

  async #versions({ name }: Image, origin: string): Promise<CachedImage[]> {
    return (await this.#cache.images()).filter((entry) => entry.name === name && entry.origin === origin);
  }

  /**
   * `cachedManifest` lets a runtime do without the rest of an index, if another runtime has not needed it.
   */
  async #bestVersion(image: Image, origin: string, current?: string) {
    const complete: CachedImage[] = [];
    for (const entry of await this.#versions(image, origin))
      if (entry.architecture === image.architecture && (await this.#cache.isComplete(entry)))
        complete.push(entry);
    const best = complete.find(({ digest }) => digest === current) ?? complete[0];
    if (best === undefined) return {};

    const text = await readFile(this.#cache.blobPath(best.digest), 'utf8').catch(ifMissing);
    const usable = attempt(() => portableManifests(JSON.parse(text ?? '') as Manifest, image.architecture));
    const manifest = usable?.find(({ digest }) => best.blobs.some((blob) => blob.digest === digest));
    return { cached: best.digest, cachedManifest: manifest?.digest };
  }

  async #download(image: Image, digest: string, query: URLSearchParams, response: ServerResponse) {
    const closed = once(response, 'close');
    const send = (line: object) => response.write(`${JSON.stringify(line)}\n`);
    response.writeHead(200, { 'content-type': 'application/jsonl' });

    let download: Download | undefined;
    const run = async () => {
      download = await this.#begin(image, digest, query);
      await this.#follow(download, closed, (id) => send({ id }));
      // The download continues if the node disconnects, because the node that replaces it needs the same
      // image.
      await download.complete();
    };
    const result = run().then(
      () => ({}),
      (error: unknown) => ({ error: describe(error), isStalled: isStall(error) }),
    );

    for (;;) {
      const last = await Promise.race([result, delay(PROGRESS_MS)]);
      if (response.destroyed) return;
      send(last ?? (await download?.progress()) ?? {});
      if (last !== undefined) return void response.end();
    }
  }

  async #begin(image: Image, digest: string, query: URLSearchParams): Promise<Download> {
    const { name, architecture } = image;
    const all = await this.#connect(image);
    const origin = originOf(all);

    // A node must not be able to choose which image other labs get for a name.
    const isKnown = (await this.#versions(image, origin)).some((entry) => entry.digest === digest);
    let source = this.#sources.get(name);
    if (!isKnown && source?.digest !== digest) source = await this.#choose(image, all, () => undefined);
    if (!isKnown && source?.digest !== digest) throw new Error(`${name} does not point to ${digest}`);

    const clients = query.get('mode') === 'offline' ? [] : (source?.clients ?? all);
    const silenceMs = Number(query.get('silenceMs')) || DOWNLOAD_SILENCE_MS;
    const download = new Download(this.#cache, { name, origin, architecture, digest }, clients, silenceMs);
    await download.readManifest(digest);
    return download;
  }

  /** Lets the runtime read from the download until the kubelet disconnects. Throws if the download fails. */
  async #follow(download: Download, closed: Promise<unknown>, announce: (id: string) => void): Promise<void> {
    const id = randomUUID();
    this.#downloads.set(id, { download, closed });
    announce(id);
    await Promise.race([closed, once(download.failure, 'abort')]);
    void closed.then(() => this.#downloads.delete(id));
    download.failure.throwIfAborted();
  }

  async #send(kind: string, digest: string, id: string, response: ServerResponse): Promise<void> {
    const { download, closed } = this.#downloads.get(id) ?? {};
    try {
      if (kind === 'manifests') await download?.readManifest(digest);
      const blob = kind === 'blobs' ? download?.readBlob(digest) : undefined;
      if (blob === undefined) return await sendFile(this.#cache, kind, digest, response);

      // The runtime must see the headers at once, because it waits less long for them than for a body.
      response.writeHead(200, headersOf(digest, blob.size)).flushHeaders();
      await pipeline(blob.chunks, freeChunks, response, { end: false });
      response.end();
    } catch (error) {
      // The kubelet must learn the cause from the download, before its runtime fails for an unknown one.
      if (download?.failure.aborted === true) await closed;
      else expecting('ERR_STREAM_PREMATURE_CLOSE')(error);
      response.destroy();
    }
  }
}

function parseImage(query: URLSearchParams): Image | undefined {
  const name = normalizeImage(query.get('name') ?? '');
  const { registry, path, tag = '', digest } = parseImageName(name);
  if (!NAME.test(name) || path.includes('..')) return undefined;

  return {
    name,
    registry,
    path,
    reference: digest ?? tag,
    architecture: query.get('architecture') ?? '',
    readsCidrs: query.get('mirrors') === 'cidrs',
    namesRegistry: query.get('mirrors') === 'ns',
  };
}

/** Labs with different mirrors may get different images for a name, so they only share the blobs. */
function originOf(clients: readonly RegistryClient[]): string {
  return hash('sha256', clients.map(({ endpoint }) => endpoint).join(' '));
}

function sendJson(response: ServerResponse, status: number, body: object): void {
  response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
}

function headersOf(digest: string, size: number, type = 'application/octet-stream') {
  return { 'content-type': type, 'content-length': size, 'docker-content-digest': digest };
}

async function sendFile(cache: ImageCache, kind: string, digest: string, response: ServerResponse) {
  await using file = await open(cache.blobPath(digest)).catch(ifMissing);
  if (file === undefined) return void response.writeHead(404).end();

  const { size } = await file.stat();
  const isManifest = kind === 'manifests' && size <= MANIFEST_BYTES_MAX;
  response.writeHead(
    200,
    headersOf(digest, size, isManifest ? mediaTypeOf(await file.readFile('utf8')) : undefined),
  );
  const chunks = file.createReadStream({ start: 0, autoClose: false, highWaterMark: CHUNK_BYTES });
  await pipeline(chunks, freeChunks, response);
}

/** Only OCI's formats may leave out `mediaType`. */
function mediaTypeOf(text: string): string {
  const { mediaType, manifests } = JSON.parse(text) as { mediaType?: string; manifests?: unknown };
  return mediaType ?? `application/vnd.oci.image.${manifests === undefined ? 'manifest' : 'index'}.v1+json`;
}
