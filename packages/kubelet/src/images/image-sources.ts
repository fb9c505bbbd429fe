import { statSync } from 'node:fs';
import { open, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { must } from '@kubelab/component-base';
import { lookupOnce } from '@kubelab/component-base/lookup';
import { archiveNames, withTag } from '../core/image-names.ts';
import {
  type CacheAnswer,
  type CacheDownload,
  type DownloadOptions,
  type ImageCache,
  type ImageCopy,
  type ImageScope,
  type ImageSource,
} from '../core/image-source.ts';
import { ARCH } from '../core/runtime.ts';
import type { KubeletFlags } from '../flags.ts';
import { isCriEndpoint } from '../runtime/create-runtime.ts';
import { linesOf } from '../runtime/docker/progress.ts';

export const ANY_ID = 'any';

/** Returns the image sources that the flags configure, in the order in which they are tried. */
export async function findImageSources(flags: KubeletFlags): Promise<ImageSource[]> {
  const { 'images-endpoint': endpoint, 'images-dir': folder } = flags;
  const sources = folder === undefined ? [] : [folderSource(folder)];
  if (endpoint === undefined) return sources;
  const read = (path = '') => readFile(path, 'utf8');
  const identity = async () => ({
    cert: await read(flags['images-client-cert']),
    key: await read(flags['images-client-key']),
  });
  const ca = await read(flags['images-ca-file']);
  const mirrors = isCriEndpoint(flags['container-runtime-endpoint']) ? 'ns' : 'cidrs';
  return [await serverSource({ endpoint, ca, mirrors, ...(await identity()), identity }), ...sources];
}

/**
 * Returns a source that reads archives from a folder. Each archive is named `<image>.tar`, with `/` and `:`
 * replaced by `_`.
 */
export function folderSource(folder: string): ImageSource {
  const find = (image: string) =>
    archiveNames(image)
      .map((name) => join(folder, name))
      .find((path) => statSync(path, { throwIfNoEntry: false }) !== undefined);
  return {
    name: folder,
    lookUp: async (image) => (find(image) === undefined ? undefined : ANY_ID),
    async archive(image) {
      const path = find(image);
      if (path === undefined) throw new Error(`no archive of ${image} in ${folder}`);
      return (await open(path)).createReadStream();
    },
  };
}

export interface ImageServerOptions {
  /** `https://host:port`. */
  readonly endpoint: string;
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
  /**
   * How the runtime treats mirrors: it sends them the parameter `ns`, or it accepts insecure ones by CIDR.
   */
  readonly mirrors?: 'ns' | 'cidrs';
  /** Returns the current certificate and key for each request, if the kubelet renews them. */
  readonly identity?: () => Promise<{ readonly cert: string; readonly key: string }>;
}

const LOOK_UP_TIMEOUT_MS = 10_000;
/** An engine may write a large image to its disk before it sends the first byte. */
const ARCHIVE_TIMEOUT_MS = 15 * 60_000;
/**
 * The cache may wait for a mirror and then for the registry. During a download, it reports twice a second.
 */
const CACHE_TIMEOUT_MS = 30_000;
const REPORT_CHARS_MAX = 500;
const BODY_BYTES_MAX = 64 * 1024;

/**
 * Returns an image source that uses the lab's image server. The server gets its images from the host's
 * container engine. `serve.ts` in the images package describes the requests.
 */
export async function serverSource(options: ImageServerOptions): Promise<ImageSource> {
  const https = await import('node:https');
  const { ca, cert, key, endpoint, mirrors = '' } = options;
  // Connections are not limited, so that the layers of a slow download block no other request.
  const agent = new https.Agent({ ca, keepAlive: true, maxFreeSockets: 32, lookup: lookupOnce });
  return {
    name: endpoint,
    lookUp: (image, scope) => ask<ImageCopy>('inspect', image, scope),
    isFromRegistry: async (image) =>
      (await ask<{ isFromRegistry: boolean }>('origin', image))?.isFromRegistry === true,
    async archive(image, scope, accept) {
      const { code, body } = await get('save', image, scope, accept && { accept });
      if (code !== 200) throw new Error(`image server responded with ${code}: ${await textOf(body)}`);
      return body;
    },
    cache: serverCache(mirrors, (route, query, timeout = CACHE_TIMEOUT_MS) =>
      send(`/v1/cache/${route}`, query, timeout),
    ),
  };

  async function ask<T>(
    what: 'inspect' | 'origin',
    image: string,
    scope?: ImageScope,
  ): Promise<T | undefined> {
    return jsonOf<T>(await get(what, image, scope));
  }

  function get(what: 'inspect' | 'origin' | 'save', image: string, scope: ImageScope | undefined, more = {}) {
    // The tag is required, because the name alone means all tags of the repository.
    const query = { name: withTag(image), ...(scope === 'loaded' && { scope }), ...more };
    return send(`/v1/images/${what}`, query, what === 'inspect' ? LOOK_UP_TIMEOUT_MS : ARCHIVE_TIMEOUT_MS);
  }

  async function send(path: string, query: Query, timeout: number): Promise<Answer> {
    const url = new URL(`${path}?${new URLSearchParams(query).toString()}`, endpoint);
    // The agent keeps separate connections for each certificate.
    const identity = (await options.identity?.()) ?? { cert, key };
    return new Promise((resolve, reject) => {
      const request = https.get(url, { ...identity, agent, timeout }, (response) =>
        resolve({ code: response.statusCode ?? 0, headers: response.headers, body: response }),
      );
      request.on('timeout', () => request.destroy(new Error('image server is not responding')));
      request.on('error', reject);
    });
  }
}

type Answer = Awaited<ReturnType<CacheDownload['open']>>;
type Query = Record<string, string> | [string, string][];
type Get = (route: string, query: Query, timeoutMs?: number) => Promise<Answer>;

interface DownloadLine {
  readonly id?: string;
  readonly bytes?: number;
  readonly totalBytes?: number;
  readonly error?: string;
}

function serverCache(mirrors: string, get: Get): ImageCache {
  return {
    async resolve(name) {
      const answer = await get('resolve', { name, architecture: ARCH, mirrors });
      // An image server without a cache gives no reason.
      const text = answer.code === 404 ? await textOf(answer.body) : undefined;
      if (text === '') return { problem: 'the image server does not cache this image' };
      return text === undefined ? must(await jsonOf<CacheAnswer>(answer)) : (JSON.parse(text) as CacheAnswer);
    },
    download: (name, digest, options) =>
      openDownload(get, { name, architecture: ARCH, mirrors, digest }, options),
    async report(name, skipped) {
      const messages = skipped.map((each): [string, string] => ['skipped', each.slice(0, REPORT_CHARS_MAX)]);
      await jsonOf(await get('report', [['name', name], ...messages]));
    },
  };
}

/** Resolves when the runtime can begin. */
async function openDownload(
  get: Get,
  image: Record<string, string>,
  { isOffline, silenceMs, onProgress }: DownloadOptions,
): Promise<CacheDownload> {
  const mode = isOffline ? 'offline' : 'online';
  const { code, body } = await get('download', { ...image, mode, silenceMs: String(silenceMs) });
  if (code !== 200) throw new Error(`image server responded with ${code}: ${await textOf(body)}`);

  const begun = Promise.withResolvers<string>();
  const follow = async () => {
    for await (const line of linesOf(body)) {
      const { id, error, ...sizes } = JSON.parse(line) as DownloadLine;
      if (error !== undefined) throw new Error(error);
      if (id === undefined) onProgress(sizes);
      else begun.resolve(id);
    }
    throw new Error('the image server did not finish the download');
  };
  const failure = new AbortController();
  follow().catch((error: unknown) => {
    begun.reject(error);
    failure.abort(error);
  });

  const id = await begun.promise;
  return {
    failure: failure.signal,
    // A file needs no timeout, because the download's own connection shows that the server is alive.
    open: (kind, digest) => get(kind, { digest, id }, 0),
    [Symbol.dispose]: () => void body.destroy(),
  };
}

async function jsonOf<T>({ code, body }: Answer): Promise<T | undefined> {
  const text = await textOf(body);
  if (code === 404) return undefined;
  if (code !== 200) throw new Error(`image server responded with ${code}: ${text}`);
  return JSON.parse(text) as T;
}

async function textOf(body: Readable): Promise<string> {
  let text = '';
  for await (const chunk of body) {
    text += String(chunk);
    if (text.length > BODY_BYTES_MAX) break;
  }
  return text.trim();
}
