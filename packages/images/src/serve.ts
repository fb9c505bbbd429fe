import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { contentsOf } from '@kubelab/api/image-contents';
import { errorMessage } from '@kubelab/component-base';
import { freeChunks } from '@kubelab/component-base/free-chunks';
import { type ImageStore, type ManifestEntry, normalizeImage, plainArchive } from '@kubelab/lab/images';
import type { CacheOptions, CacheServer } from './cache/serve.ts';
import { HostImages } from './host-images.ts';
import { openToolbox, TOOLBOX_IMAGE } from './toolbox.ts';

/** The copy of an image that nodes get. */
interface Copy {
  readonly id: string;
  /** Where the copy is, for the `Pulled` event. */
  readonly source: string;
  readonly architecture?: string | undefined;
  readonly digests?: readonly string[] | undefined;
  readonly contents?: string | undefined;
  /** The ID of the host's image over which this copy takes precedence. */
  readonly overrides?: string | undefined;
  /** The archive may use this compression for its layers. */
  open(compression: 'zstd' | 'plain'): Promise<Readable>;
  isFromRegistry?(): Promise<boolean>;
}

/**
 * Kubelets treat the ID `any` as matching any image. The real ID is only known after the image is packed,
 * which may take longer than a kubelet waits for a response.
 */
const TOOLBOX: Copy = { id: 'any', source: "kubelab's built-in toolbox", open: openToolbox };

/**
 * Serves images to nodes. `GET /v1/images/inspect?name=` returns
 * `{id, source, architecture, digests, contents}`, `origin` returns `{isFromRegistry}`, and `save` returns a
 * `docker save` archive. All return 404 for an unknown image. With `&accept=zstd`, the archive's layers may
 * be compressed in that format.
 * IMG-1: only nodes (`system:node:…`) are served.
 *
 * The host's container engine has the latest build of an image, unless an archive was loaded since. The
 * toolbox image is built on demand if the user has no image of that name. With `&scope=loaded`, only images
 * that were loaded into the lab are served.
 */
export function serveImages(store: ImageStore, cache?: CacheOptions) {
  const host = new HostImages();
  let cacheServer: Promise<CacheServer> | undefined;
  return async (identity: string, request: IncomingMessage, response: ServerResponse): Promise<void> => {
    if (!identity.startsWith('system:node:'))
      return void response.writeHead(403).end('only nodes are served\n');
    const url = new URL(request.url ?? '/', 'https://images');
    const name = url.searchParams.get('name') ?? '';
    const isForCache = url.pathname.startsWith('/v1/cache/');
    if (request.method !== 'GET' || (name === '' && !isForCache))
      return void response.writeHead(400).end('GET with ?name= is expected\n');
    try {
      if (isForCache && cache === undefined) return void response.writeHead(404).end();
      if (isForCache && cache !== undefined) {
        cacheServer ??= import('./cache/serve.ts').then((loaded) => new loaded.CacheServer(cache));
        return await (await cacheServer).serve(url, response);
      }

      const copy = await (url.searchParams.get('scope') === 'loaded' ? loadedCopy(name) : bestCopy(name));
      if (copy === undefined) response.writeHead(404).end();
      else await respond(url, copy, response);
    } catch (error) {
      if (response.headersSent) throw error;
      response.writeHead(500).end(errorMessage(error));
    }
  };

  async function bestCopy(name: string): Promise<Copy | undefined> {
    const own = (await loadedCopy(name)) ?? (name === TOOLBOX_IMAGE ? TOOLBOX : undefined);
    try {
      const image = await host.find(name);
      if (image === undefined || image.Id === own?.overrides) return own;
      return {
        id: image.Id,
        source: "the host's container engine",
        architecture: image.Architecture,
        digests: image.RepoDigests ?? undefined,
        contents: contentsOf(image.RootFS?.Layers, image.Config),
        open: async () => onlyImage(await host.save(name), name),
        isFromRegistry: () => host.isFromRegistry(name, image),
      };
    } catch (error) {
      if (own === undefined) throw error;
      return { ...own, source: `${own.source} (${errorMessage(error)})` };
    }
  }

  async function loadedCopy(name: string): Promise<Copy | undefined> {
    const stored = await store.find(name);
    const open = async () => onlyImage(await store.open(name), name);
    return stored && { ...stored, source: 'an archive loaded into the lab', open };
  }
}

async function respond(url: URL, copy: Copy, response: ServerResponse): Promise<void> {
  const send = (body: object) =>
    void response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(body));
  switch (url.pathname) {
    case '/v1/images/inspect':
      return send({
        id: copy.id,
        source: copy.source,
        architecture: copy.architecture,
        digests: copy.digests,
        contents: copy.contents,
      });
    case '/v1/images/origin':
      return send({ isFromRegistry: (await copy.isFromRegistry?.()) ?? false });
    case '/v1/images/save':
      return pipeline(
        await copy.open(url.searchParams.get('accept') === 'zstd' ? 'zstd' : 'plain'),
        freeChunks,
        response.writeHead(200, { 'content-type': 'application/x-tar' }),
      );
    default:
      response.writeHead(404).end();
  }
}

/** Leaves only the requested name in the archive, because a node may have newer images under the others. */
function onlyImage(archive: Readable, name: string): Readable {
  const isWanted = (tag: string) => normalizeImage(tag) === normalizeImage(name);
  return plainArchive(archive, (original = 'null') => {
    const entries = (JSON.parse(original) as ManifestEntry[] | null) ?? [];
    const entry = entries.findLast(({ RepoTags }) => RepoTags?.some(isWanted)) ?? entries[0];
    if (entry === undefined) throw new Error(`the archive of ${name} has no image for this platform`);
    // An image that is saved by digest has no tag, and containerd would not import it without one.
    const tag = entry.RepoTags?.find(isWanted) ?? name.replace(/^.*@(\w+):/, 'kubelab.dev/from-host:$1-');
    return [{ ...entry, RepoTags: [tag] }];
  });
}
