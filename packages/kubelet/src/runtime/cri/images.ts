import { contentsOf, type ImageSettings } from '@kubelab/api/image-contents';
import type { Clock } from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import { type Runtime, RuntimeError } from '../../core/runtime.ts';
import { onceWithRetry } from '../../loops.ts';
import { digestName } from '../by-digest.ts';
import { ALIAS_PREFIX, aliasOf } from '../image-alias.ts';
import { PAUSE_IMAGE, pauseArchive } from '../pause-archive.ts';
import type { CriClient } from './client.ts';
import type { Ctr } from './ctr.ts';
import type { Image } from './messages.ts';
import { imageInfo } from './records.ts';

type ImageCalls =
  | 'imageStatus'
  | 'imageContents'
  | 'pullImage'
  | 'loadImage'
  | 'exportImage'
  | 'listImages'
  | 'removeImage'
  | 'removeUnusedLayers'
  | 'imageTags'
  | 'imagePath';

export interface CriImages extends Pick<Runtime, ImageCalls> {
  /** Loads the pause image if the runtime does not have it. */
  ensurePauseImage(): Promise<void>;
}

async function findImage(client: CriClient, name: string): Promise<Image | null> {
  return (await client.callImages<{ image: Image | null }>('ImageStatus', { image: { image: name } })).image;
}

function commonCalls(client: CriClient) {
  const image = <T>(rpc: string, request: object): Promise<T> => client.callImages<T>(rpc, request);
  return {
    async pullImage(name, auth) {
      await image('PullImage', { image: { image: name }, ...(auth === undefined ? {} : { auth }) });
    },
    async imageContents(name) {
      const request = { image: { image: name }, verbose: true };
      const { info } = await image<{ info?: Record<string, string> }>('ImageStatus', request);
      const { imageSpec } = JSON.parse(info?.['info'] ?? '{}') as {
        imageSpec?: { rootfs?: { diff_ids?: string[] }; config?: ImageSettings };
      };
      return contentsOf(imageSpec?.rootfs?.diff_ids, imageSpec?.config);
    },
    async listImages() {
      const images = await client.list<Image>('images', {});
      return images.map((found) => ({
        ...imageInfo(found),
        isPinned: found.pinned || found.repoTags.some((tag) => tag.endsWith(PAUSE_IMAGE)),
      }));
    },
    removeImage: (name) => image('RemoveImage', { image: { image: name } }),

    async imagePath() {
      const { imageFilesystems } = await image<{
        imageFilesystems: { fsId: { mountpoint: string } | null }[];
      }>('ImageFsInfo', {});
      return imageFilesystems[0]?.fsId?.mountpoint;
    },
  } satisfies Partial<CriImages>;
}

/**
 * Image operations for a runtime that supports only CRI. An archive is loaded by serving its images from a
 * temporary registry, from which the runtime pulls them under alias names.
 */
export function pulledImages(client: CriClient, scratch: string, clock: Clock): CriImages {
  const common = commonCalls(client);
  const images: CriImages = {
    ...common,
    async imageStatus(name) {
      const loaded = await findImage(client, aliasOf(name));
      if (loaded !== null) return { ...imageInfo(loaded), reference: aliasOf(name) };
      const found = await findImage(client, name);
      return found === null ? undefined : imageInfo(found);
    },
    async pullImage(name, auth) {
      // Reject names with the alias prefix, which is reserved for images loaded from archives. Otherwise a
      // host-network pod could serve its own images on the archive registry's port and replace another pod's
      // image.
      if (name.startsWith(ALIAS_PREFIX))
        throw new RuntimeError('refused', `${ALIAS_PREFIX} is reserved for loaded images`);
      await common.pullImage(name, auth);
      // Remove any image of this name that was loaded from an archive, because it would take precedence over
      // the pulled one.
      if ((await findImage(client, aliasOf(name))) !== null)
        await common.removeImage(aliasOf(name)).catch((error: unknown) => {
          // The runtime may refuse to remove an image that is in use.
          if (!(error instanceof RuntimeError) || error.reason === 'down') throw error;
        });
    },
    async loadImage(tar, name) {
      tar.on('error', harmless('the pipeline that reads the stream reports the error'));
      const { serveArchive } = await import('./archive-registry.ts');
      await serveArchive(tar, { name, scratch, clock }, (alias) => common.pullImage(alias, undefined));
    },
    exportImage: () => Promise.reject(new RuntimeError('refused', 'CRI cannot export the files of an image')),
    ensurePauseImage: () =>
      ensurePause().catch(harmless('a runtime that rejects this pause image pulls its own')),
  };
  const ensurePause = onceWithRetry(() => loadPauseImage(images));
  return images;
}

/**
 * Creates the image operations for containerd. CRI can only pull images, so archives are read and written
 * with `ctr`.
 */
export function criImages(client: CriClient, ctr: Ctr, clock: Clock): CriImages {
  const find = (name: string) => findImage(client, name);
  const images: CriImages = {
    ...commonCalls(client),
    async imageStatus(name) {
      const found = await find(name);
      if (found !== null) return imageInfo(found);
      const byDigest = digestName(name);
      const loaded = byDigest === undefined ? null : await find(byDigest);
      return loaded === null ? undefined : { ...imageInfo(loaded), reference: byDigest ?? name };
    },
    async loadImage(tar, name) {
      const [first] = await ctr.import(tar);
      const byDigest = digestName(name);
      if (byDigest !== undefined && first !== undefined) await ctr.tag(first, byDigest);
      await appears(byDigest ?? name);
    },
    removeUnusedLayers: () => ctr.collectGarbage(),
    imageTags: async () => ({
      async add(image, name) {
        const wanted = await find(image);
        await ctr.tag(image, name);
        await appears(name, wanted?.id);
      },
      remove: (name) => ctr.untag(name),
    }),
    async exportImage(name) {
      const found = await find(name);
      return ctr.export(found?.repoTags[0] ?? found?.repoDigests[0] ?? name);
    },
    ensurePauseImage: onceWithRetry(() => loadPauseImage(images)),
  };
  return images;

  /**
   * Waits until CRI lists the image. An image that `ctr` has imported only becomes visible to CRI after a
   * short delay.
   */
  async function appears(name: string, id?: string): Promise<void> {
    for (let tries = 0; tries < 40; tries++) {
      const found = await images.imageStatus(name);
      if (found !== undefined && found.id === (id ?? found.id)) return;
      await clock.sleep(25);
    }
  }
}

async function loadPauseImage(images: CriImages): Promise<void> {
  if ((await images.imageStatus(PAUSE_IMAGE)) !== undefined) return;
  await images.loadImage(await pauseArchive(), PAUSE_IMAGE);
}
