/** Supports the image caches of version 0.6.0, which downloaded a whole image before any file was opened. */
import type { CacheAnswer, CacheDownload, ImageCache, ImageSource } from '../core/image-source.ts';
import type { OnPullProgress } from '../core/runtime.ts';

interface ReleasedCache extends Pick<CacheDownload, 'open'> {
  resolve(image: string): Promise<CacheAnswer | undefined>;
  download(image: string, digest: string, onProgress: OnPullProgress): Promise<void>;
}

export type ReleasedSource = Omit<ImageSource, 'cache'> & { readonly cache?: ImageCache | ReleasedCache };

export function fromReleasedSource(source: ReleasedSource): ImageSource {
  const { cache } = source;
  if (cache === undefined || !('open' in cache)) return source as ImageSource;

  const current: ImageCache = {
    resolve: async (image) => (await cache.resolve(image)) ?? {},
    async download(image, digest, { onProgress }) {
      await cache.download(image, digest, onProgress);
      const failure = new AbortController().signal;
      return { failure, open: cache.open.bind(cache), [Symbol.dispose]: () => undefined };
    },
  };
  // The source may be an instance of a class, whose methods a copy would lose.
  return {
    name: source.name,
    lookUp: source.lookUp.bind(source),
    archive: source.archive.bind(source),
    ...(source.isFromRegistry && { isFromRegistry: source.isFromRegistry.bind(source) }),
    cache: current,
  };
}
