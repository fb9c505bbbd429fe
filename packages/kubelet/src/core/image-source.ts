import type { Readable } from 'node:stream';
import type { OnPullProgress } from './runtime.ts';

/**
 * Which images a lookup searches. `loaded` limits it to the images that were loaded into the lab, which are
 * treated as present on every node.
 */
export type ImageScope = 'all' | 'loaded';

/** A source's copy of an image. */
export interface ImageCopy {
  /** The image's id, or `any` if the source does not know it. */
  readonly id: string;
  /** Where the copy is, if the source has several places. */
  readonly source?: string;
  readonly architecture?: string;
  /** The names under which the copy was pulled or pushed, such as `nginx@sha256:…`. */
  readonly digests?: readonly string[];
  /** The result of `contentsOf`, for an image in the host's engine. */
  readonly contents?: string;
}

/** Provides images as `docker save` archives. */
export interface ImageSource {
  readonly name: string;
  /** Returns the copy or just its id, or undefined if the source does not have the image. */
  lookUp(image: string, scope?: ImageScope): Promise<ImageCopy | string | undefined>;
  /** Reports whether the copy came from the image's registry, which may have a newer one by now. */
  isFromRegistry?(image: string): Promise<boolean>;
  /** The layers may have the compression that `accept` names. */
  archive(image: string, scope?: ImageScope, accept?: 'zstd'): Promise<Readable>;
  readonly cache?: ImageCache;
}

/** What the image cache knows about a public image. */
export interface CacheAnswer {
  /** The image's current digest in its registry. Absent if there is a `problem`. */
  readonly digest?: string;
  /** The digest of a version that the cache has. If it has the current version, this equals `digest`. */
  readonly cached?: string | undefined;
  /** The manifest for this node's platform, if the cached version is an index. */
  readonly cachedManifest?: string | undefined;
  /** Why the cache cannot download the image. */
  readonly problem?: string;
  /** A sentence for each mirror that has failed. */
  readonly skippedMirrors?: readonly string[] | undefined;
}

export interface DownloadOptions {
  /** If true, the cache only serves the files that it already has. */
  readonly isOffline: boolean;
  /** How long the registry may send nothing. */
  readonly silenceMs: number;
  readonly onProgress: OnPullProgress;
}

/**
 * One version of an image, whose files the cache downloads when they are opened. Dispose of it after the
 * pull.
 */
export interface CacheDownload extends Disposable {
  /** Aborted with the error if the download fails. */
  readonly failure: AbortSignal;
  open(
    kind: string,
    digest: string,
  ): Promise<{ code: number; headers: Record<string, string | string[] | undefined>; body: Readable }>;
}

/** The machine's cache of public images. `cache/serve.ts` in the images package describes the requests. */
export interface ImageCache {
  resolve(image: string): Promise<CacheAnswer>;
  download(image: string, digest: string, options: DownloadOptions): Promise<CacheDownload>;
  /** Records what a pull has skipped, for `kubelab cache`. */
  report?(image: string, skipped: readonly string[]): Promise<void>;
}

/** Reports whether a runtime, such as `docker://20.10.24`, imports layers that are compressed with zstd. */
export function importsZstd(runtimeVersion: string): boolean {
  const [, dockerMajor] = /^docker:\/\/(\d+)/.exec(runtimeVersion) ?? [];
  return dockerMajor === undefined || Number(dockerMajor) >= 23;
}
