import { createHash } from 'node:crypto';
import { createWriteStream } from 'node:fs';
import { mkdir, mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { ImageStore } from './store.ts';

/** Adds an image that contains only `/tmp` to the lab's image store, unless it is already there. */
export async function writeEmptyImage(folder: string, name: string, entrypoint?: string): Promise<void> {
  const store = new ImageStore(folder);
  if ((await store.find(name)) !== undefined) return;

  const { pack } = await import('tar-stream');
  const layer = pack();
  layer.entry({ name: 'tmp', type: 'directory', mode: 0o1777, mtime: new Date(0) });
  layer.finalize();
  const files = await buffer(layer);
  const config = imageConfig(createHash('sha256').update(files).digest('hex'), {
    // Include the name, so that each image gets a distinct id.
    Env: ['PATH=/usr/bin:/bin', `IMAGE_NAME=${name}`],
    ...(entrypoint === undefined ? {} : { Entrypoint: [entrypoint] }),
  });
  const archive = pack();
  archive.entry({ name: `${config.digest}.json` }, config.text);
  archive.entry({ name: 'layer.tar' }, files);
  const manifest = [{ Config: `${config.digest}.json`, RepoTags: [name], Layers: ['layer.tar'] }];
  archive.entry({ name: 'manifest.json' }, JSON.stringify(manifest));
  archive.finalize();
  await using scratch = await mkdtempDisposable(join(tmpdir(), 'kubelab-image-'));
  const path = join(scratch.path, 'image.tar');
  await pipeline(archive, createWriteStream(path));
  await mkdir(folder, { recursive: true });
  await store.add({ path, images: [{ id: `sha256:${config.digest}`, tags: [name] }] });
}

/**
 * Returns the config of a single-layer image for this machine's architecture, and the config's SHA-256, which
 * is the image id.
 */
export function imageConfig(
  layerDigest: string,
  config: {
    readonly Env: readonly string[];
    readonly Cmd?: readonly string[];
    readonly Entrypoint?: readonly string[];
  },
): { readonly text: string; readonly digest: string } {
  const text = JSON.stringify({
    architecture: process.arch === 'arm64' ? 'arm64' : 'amd64',
    os: 'linux',
    config,
    rootfs: { type: 'layers', diff_ids: [`sha256:${layerDigest}`] },
    history: [{}],
  });
  return { text, digest: createHash('sha256').update(text).digest('hex') };
}
