import { hash } from 'node:crypto';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { ARCH, RuntimeError } from '../core/runtime.ts';
import { pauseElf } from './docker/pause-elf.ts';

/** The image of the pause container, which is the first container of every pod. */
export const PAUSE_IMAGE = 'kubelab/pause:1';

/** Builds the pause image as a `docker save` archive for the machine's architecture. */
export async function pauseArchive(): Promise<Readable> {
  const { pack } = await import('tar-stream');
  const elf = pauseElf(ARCH);
  if (elf === undefined) throw new RuntimeError('refused', `there is no pause binary for ${ARCH}`);
  const layer = pack();
  layer.entry({ name: 'pause', mode: 0o755, mtime: new Date(0) }, elf);
  layer.finalize();
  const files = await buffer(layer);
  const config = JSON.stringify({
    architecture: ARCH,
    os: 'linux',
    config: { Entrypoint: ['/pause'] },
    rootfs: { type: 'layers', diff_ids: [`sha256:${hash('sha256', files)}`] },
    history: [{}],
  });
  const archive = pack();
  const configName = `${hash('sha256', config)}.json`;
  archive.entry({ name: configName }, config);
  archive.entry({ name: 'layer.tar' }, files);
  const manifest = [{ Config: configName, RepoTags: [PAUSE_IMAGE], Layers: ['layer.tar'] }];
  archive.entry({ name: 'manifest.json' }, JSON.stringify(manifest));
  archive.finalize();
  return Readable.from(archive);
}
