import type { Clock } from '@kubelab/component-base';
import { onceWithRetry } from '../../loops.ts';
import { digestName } from '../by-digest.ts';
import { PAUSE_IMAGE, pauseArchive } from '../pause-archive.ts';
import type { Runtime } from '../types.ts';
import type { CriClient } from './client.ts';
import type { Ctr } from './ctr.ts';
import type { Image } from './messages.ts';
import { imageInfo } from './records.ts';

type ImageCalls =
  | 'imageStatus'
  | 'pullImage'
  | 'loadImage'
  | 'exportImage'
  | 'listImages'
  | 'removeImage'
  | 'imagePath';

interface CriImages extends Pick<Runtime, ImageCalls> {
  /** Loads the image of sandboxes if the runtime does not have it. */
  ensurePauseImage(): Promise<void>;
}

/** The images of a CRI runtime. CRI can only pull them; `ctr` reads and writes archives. */
export function criImages(client: CriClient, ctr: Ctr, clock: Clock): CriImages {
  const image = <T>(rpc: string, request: object): Promise<T> => client.callImages<T>(rpc, request);

  const find = async (name: string) =>
    (await image<{ image: Image | null }>('ImageStatus', { image: { image: name } })).image;

  const images: CriImages = {
    async imageStatus(name) {
      const found = await find(name);
      if (found !== null) return imageInfo(found);
      const byDigest = digestName(name);
      const loaded = byDigest === undefined ? null : await find(byDigest);
      return loaded === null ? undefined : { ...imageInfo(loaded), reference: byDigest ?? name };
    },
    async pullImage(name, auth) {
      await image('PullImage', { image: { image: name }, ...(auth === undefined ? {} : { auth }) });
    },
    async loadImage(tar, name) {
      const [first] = await ctr.import(tar);
      const byDigest = digestName(name);
      if (byDigest !== undefined && first !== undefined) await ctr.tag(first, byDigest);
      await appears(byDigest ?? name);
    },
    async exportImage(name) {
      const found = await find(name);
      return ctr.export(found?.repoTags[0] ?? found?.repoDigests[0] ?? name);
    },
    async listImages() {
      const { images } = await image<{ images: Image[] }>('ListImages', {});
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

    ensurePauseImage: onceWithRetry(loadPauseImage),
  };
  return images;

  async function loadPauseImage(): Promise<void> {
    if ((await images.imageStatus(PAUSE_IMAGE)) !== undefined) return;
    await images.loadImage(await pauseArchive(), PAUSE_IMAGE);
  }

  /** Images that another client has imported become visible to CRI after a moment. */
  async function appears(name: string): Promise<void> {
    for (let tries = 0; tries < 40; tries++) {
      if ((await images.imageStatus(name)) !== undefined) return;
      await clock.sleep(25);
    }
  }
}
