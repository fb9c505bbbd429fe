/**
 * Serves the image cache to kubelets. docs/adr/0077-image-cache.md explains the design.
 *
 * - `/v1/cache/resolve?name=&architecture=` asks the registry for the image's digest. It returns
 *   `{digest, cached, problem}`, or 404 if the node must pull the image directly.
 * - `/v1/cache/download?name=&architecture=&digest=` puts the image into the cache. It returns lines of JSON:
 *   `{bytes, totalBytes}` twice a second, and finally `{isDone}` or `{error, isStalled}`.
 * - `/v1/cache/manifests?digest=` and `/v1/cache/blobs?digest=` return a file from the cache.
 */
import { hash } from 'node:crypto';
import { open } from 'node:fs/promises';
import type { ServerResponse } from 'node:http';
import { pipeline } from 'node:stream/promises';
import { setTimeout as delay } from 'node:timers/promises';
import { normalizeImage, parseImageName } from '@kubelab/api/image-name';
import { errorMessage, ifMissing } from '@kubelab/component-base/errors';
import { freeChunks } from '@kubelab/component-base/free-chunks';
import { type Blob, ImageCache, isDigest, sizeOfBlobs } from '@kubelab/lab/images';
import { downloadImage, fromAny } from './download.ts';
import { openRepository, type Repository } from './endpoints.ts';
import { RegistryError, StalledError } from './registry-client.ts';

export interface CacheOptions {
  readonly cacheDir: string;
  /** The folder with the registry settings: `node.json` and `certs/`. */
  readonly configDir: string;
  /** Tests replace this to reach a registry on loopback. */
  readonly connect?: typeof openRepository;
}

const RESOLVE_SILENCE_MS = 8000;
const DOWNLOAD_SILENCE_MS = 30_000;
const PROGRESS_MS = 500;
const NAME = /^[\w.:-]+\/[a-z0-9][a-z0-9._/-]*(:\w[\w.-]*)?(@sha256:[0-9a-f]{64})?$/;

export async function serveCache(options: CacheOptions, url: URL, response: ServerResponse): Promise<void> {
  const cache = new ImageCache(options.cacheDir);
  const parameter = (name: string) => url.searchParams.get(name) ?? '';
  const [route, digest] = [url.pathname.slice('/v1/cache/'.length), parameter('digest')];
  if ((route === 'manifests' || route === 'blobs') && isDigest(digest))
    return sendFile(cache, route, digest, response);

  const image = parseImage(parameter('name'), parameter('architecture'));
  if (image !== undefined && route === 'download' && isDigest(digest))
    return download(options, { ...image, digest }, response);

  const found = image !== undefined && route === 'resolve' ? await resolve(options, image) : undefined;
  if (found === undefined) response.writeHead(404).end();
  else response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(found));
}

type Image = NonNullable<ReturnType<typeof parseImage>>;

function parseImage(given: string, architecture: string) {
  const name = normalizeImage(given);
  const { registry, path, tag = '', digest } = parseImageName(name);
  const isValid = NAME.test(name) && !path.includes('..');
  return isValid ? { name, architecture, registry, path, reference: digest ?? tag } : undefined;
}

/** `cached` is the digest of the best version that can be used without a download. */
async function resolve({ cacheDir, configDir, connect = openRepository }: CacheOptions, image: Image) {
  const cache = new ImageCache(cacheDir);
  if ((await cache.limit()) === 0) return undefined;
  using repository = await connect(configDir, image, RESOLVE_SILENCE_MS);
  if (repository.clients.length === 0) return undefined;

  const complete: string[] = [];
  const versions = await versionsOf(cache, image.name, repository);
  for (const entry of versions)
    if (entry.architecture === image.architecture && (await cache.isComplete(entry)))
      complete.push(entry.digest);

  try {
    const digest = await fromAny(repository.clients, (client) => client.resolve(image.reference));
    if (!isDigest(digest)) return undefined;
    return { digest, cached: complete.includes(digest) ? digest : complete[0] };
  } catch (error) {
    const isHidden = error instanceof RegistryError && [401, 403, 404].includes(error.status);
    if (!isHidden) return { cached: complete[0], problem: describe(error) };
    // The image was deleted or is private, so an old copy must not be used while the registry is unreachable.
    await cache.forget(versions);
    return undefined;
  }
}

/** Labs with different mirrors may get different images for a name, so they only share the blobs. */
function originOf({ clients }: Repository): string {
  return hash('sha256', clients.map(({ endpoint }) => endpoint).join(' '));
}

async function versionsOf(cache: ImageCache, name: string, repository: Repository) {
  return (await cache.images()).filter(
    (entry) => entry.name === name && entry.origin === originOf(repository),
  );
}

/** Removes credentials, because some versions of Node.js quote the proxy's URL. */
function describe(error: unknown): string {
  return errorMessage(error).replaceAll(/\/\/\S+@/g, '//');
}

/** The download continues if the node disconnects, because the node that replaces it needs the same image. */
async function download(
  { cacheDir, configDir, connect = openRepository }: CacheOptions,
  { name, architecture, digest, ...image }: Image & { readonly digest: string },
  response: ServerResponse,
): Promise<void> {
  const cache = new ImageCache(cacheDir);
  using repository = await connect(configDir, image, DOWNLOAD_SILENCE_MS);
  const send = (line: object) => response.write(`${JSON.stringify(line)}\n`);
  response.writeHead(200, { 'content-type': 'application/jsonl' });

  let blobs: readonly Blob[] = [];
  const places = { cache, clients: repository.clients };
  const verifyAndDownload = async () => {
    // A node must not be able to choose which image other labs get for a name.
    const isKnown = (await versionsOf(cache, name, repository)).some((entry) => entry.digest === digest);
    if (!isKnown && (await fromAny(places.clients, (client) => client.resolve(image.reference))) !== digest)
      throw new Error(`${name} does not point to ${digest}`);
    const wanted = { name, origin: originOf(repository), architecture, digest };
    await downloadImage(places, wanted, (listed) => (blobs = listed));
  };
  const result = verifyAndDownload().then(
    () => ({ isDone: true }),
    (error: unknown) => ({ error: describe(error), isStalled: error instanceof StalledError }),
  );

  let isOver = false;
  void result.then(() => (isOver = true));
  for (;;) {
    await Promise.race([result, delay(PROGRESS_MS)]);
    if (isOver) break;
    send(
      blobs.length === 0 ? {} : { bytes: await cache.bytesPresent(blobs), totalBytes: sizeOfBlobs(blobs) },
    );
  }
  send(await result);
  response.end();
}

async function sendFile(cache: ImageCache, kind: string, digest: string, response: ServerResponse) {
  await using file = await open(cache.blobPath(digest)).catch(ifMissing);
  if (file === undefined) return void response.writeHead(404).end();

  const { size } = await file.stat();
  const type = kind === 'manifests' && size <= 4 << 20 ? mediaTypeOf(await file.readFile('utf8')) : undefined;
  response.writeHead(200, {
    'content-type': type ?? 'application/octet-stream',
    'content-length': size,
    'docker-content-digest': digest,
  });
  await pipeline(
    file.createReadStream({ start: 0, autoClose: false, highWaterMark: 1 << 18 }),
    freeChunks,
    response,
  );
}

/** Only OCI's formats may leave out `mediaType`. */
function mediaTypeOf(text: string): string {
  const { mediaType, manifests } = JSON.parse(text) as { mediaType?: string; manifests?: unknown };
  return mediaType ?? `application/vnd.oci.image.${manifests === undefined ? 'manifest' : 'index'}.v1+json`;
}
