/** Finds, pulls, loads and removes the engine's images. */
import { addAbortSignal, type Readable } from 'node:stream';
import { contentsOf } from '@kubelab/api/image-contents';
import { harmless } from '@kubelab/component-base/errors';
import {
  type ImageInfo,
  type ImageTags,
  ignoreNotFound,
  type OnPullProgress,
  PULL_SILENCE_MS,
  type PullLimits,
  type RegistryCredentials,
  RuntimeError,
} from '../../core/runtime.ts';
import { digestName } from '../by-digest.ts';
import { PAUSE_IMAGE, pauseArchive } from '../pause-archive.ts';
import { call, callUnlessDone, type Engine } from './engine.ts';
import { downloadSizes, loadedImages, readProgress } from './progress.ts';
import { imageInfo } from './records.ts';

export async function imageStatus(engine: Engine, image: string): Promise<ImageInfo | undefined> {
  const found = await inspect(engine, image);
  const byDigest = digestName(image);
  if (found !== undefined || byDigest === undefined) return found;
  const loaded = await inspect(engine, byDigest);
  return loaded === undefined ? undefined : { ...loaded, reference: byDigest };
}

async function inspect(engine: Engine, image: string): Promise<ImageInfo | undefined> {
  return call(engine.getImage(image).inspect()).then(imageInfo, ignoreNotFound);
}

export async function imageContents(engine: Engine, image: string): Promise<string | undefined> {
  const info = await call(engine.getImage(image).inspect()).catch(ignoreNotFound);
  return contentsOf(info?.RootFS.Layers, info?.Config);
}

export async function pullImage(
  engine: Engine,
  image: string,
  credentials: RegistryCredentials | undefined,
  onProgress?: OnPullProgress,
  { silenceMs, signal }: PullLimits = { silenceMs: PULL_SILENCE_MS },
): Promise<void> {
  const options = credentials === undefined ? {} : { authconfig: credentials };
  const progress = (await call(engine.pull(image, options))) as Readable;

  // Closing the stream cancels the pull. Docker itself would wait forever.
  if (signal !== undefined) addAbortSignal(signal, progress);
  const stalled = `the download made no progress for ${silenceMs / 1000} s`;
  const timer = setTimeout(() => progress.destroy(new RuntimeError('refused', stalled)), silenceMs);
  const sizesAfter = downloadSizes();
  await readProgress(progress, (line) => {
    timer.refresh();
    const sizes = sizesAfter(line);
    if (sizes !== undefined) onProgress?.(sizes);
  }).finally(() => clearTimeout(timer));
}

export function imageTags(engine: Engine): ImageTags {
  return {
    async add(image, name) {
      const [repo, tag] = [name.slice(0, name.lastIndexOf(':')), name.slice(name.lastIndexOf(':') + 1)];
      await call(engine.getImage(image).tag({ repo, tag }));
    },
    remove: (name) => callUnlessDone(engine.getImage(name).remove()),
  };
}

/** Loads an archive that contains `image`. */
export async function loadImage(engine: Engine, tar: Readable, image: string): Promise<void> {
  const loaded = loadedImages(await readProgress(await call(engine.loadImage(tar, { quiet: true }))));
  const name = digestName(image);
  const [first] = loaded;
  if (name === undefined || first === undefined || (await inspect(engine, image)) !== undefined) return;
  await imageTags(engine).add(first, name);
}

/**
 * Exports an image's files. The engine can only export containers, so this creates a container without
 * starting it, and removes it after the export.
 */
export async function exportImage(engine: Engine, image: string): Promise<Readable> {
  const container = await call(engine.createContainer({ Image: image, Cmd: ['/'], NetworkDisabled: true }));
  const remove = () =>
    void callUnlessDone(container.remove({ force: true, v: true })).catch(
      harmless('the container was never started and holds no data'),
    );
  try {
    const archive = (await call(container.export())) as Readable;
    archive.once('close', remove);
    return (await import('./without-init-layer.ts')).withoutInitLayer(archive);
  } catch (error) {
    remove();
    throw error;
  }
}

export async function listImages(engine: Engine): Promise<readonly ImageInfo[]> {
  const found = await call(engine.listImages());
  return found.map(({ Id, RepoTags, RepoDigests, Size }) => ({
    id: Id,
    names: (RepoTags ?? []).filter((name) => name !== '<none>:<none>'),
    digests: (RepoDigests ?? []).filter((name) => name !== '<none>@<none>'),
    sizeBytes: Size,
    isPinned: (RepoTags ?? []).includes(PAUSE_IMAGE),
  }));
}

/** Removes an image with all its names. Throws if it is in use. */
export async function removeImage(engine: Engine, image: string): Promise<void> {
  const info = await inspect(engine, image);
  for (const name of info?.names ?? []) await callUnlessDone(engine.getImage(name).remove());
  if (info !== undefined && (await inspect(engine, info.id)) !== undefined) {
    await call(engine.getImage(info.id).remove());
  }
}

/** Makes sure that the engine has the image of the pause container, and returns its name. */
export async function ensurePauseImage(engine: Engine): Promise<string> {
  if ((await inspect(engine, PAUSE_IMAGE)) === undefined)
    await loadImage(engine, await pauseArchive(), PAUSE_IMAGE);
  return PAUSE_IMAGE;
}
