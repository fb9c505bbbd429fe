import type { Readable } from 'node:stream';

/**
 * Which images a lookup searches. `loaded` limits it to the images that were loaded into the lab, which are treated as present on every
 * node.
 */
export type ImageScope = 'all' | 'loaded';

/** A source's copy of an image. */
export interface ImageCopy {
  /** The image's id, or `any` if the source does not know it. */
  readonly id: string;
  /** Where the copy is, if the source has several places. */
  readonly source?: string;
  readonly architecture?: string;
}

/** Provides images as `docker save` archives. */
export interface ImageSource {
  readonly name: string;
  /** Returns the copy or just its id, or undefined if the source does not have the image. */
  lookUp(image: string, scope?: ImageScope): Promise<ImageCopy | string | undefined>;
  /** Reports whether the copy came from the image's registry, which may have a newer one by now. */
  isFromRegistry?(image: string): Promise<boolean>;
  archive(image: string, scope?: ImageScope): Promise<Readable>;
}
