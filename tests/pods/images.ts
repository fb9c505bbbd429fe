/**
 * The images of generated pods. `node tests/pods/images.ts FILE` writes them to an archive for another
 * cluster.
 */
import { writeFile } from 'node:fs/promises';
import { buffer } from 'node:stream/consumers';
import { must } from '@kubelab/component-base';
import { pack } from 'tar-stream';
import { configOf, findBusybox, layerOf, sha256 } from '../support/test-image.ts';

export const ROOT_IMAGE = 'kubelab.test/pods:root';
export const USER_IMAGE = 'kubelab.test/pods:user';

const CONFIGS = {
  [ROOT_IMAGE]: { Env: ['PATH=/bin'], Cmd: ['unused'] },
  [USER_IMAGE]: {
    Env: ['PATH=/bin', 'PLAIN=from the image'],
    Entrypoint: ['env', 'ENTRYPOINT=used'],
    Cmd: ['unused'],
    User: 'ada',
    WorkingDir: '/www',
    StopSignal: 'SIGUSR1',
  },
};

export async function writeImages(path: string): Promise<void> {
  const base = await layerOf(must(findBusybox(), 'a static BusyBox is installed'), 0);
  const state = pack();
  state.entry({ name: 'state/', type: 'directory', mode: 0o777 });
  state.finalize();
  const layers = [base, await buffer(state)];
  const rootfs = { type: 'layers', diff_ids: layers.map((layer) => `sha256:${sha256(layer)}`) };
  const archive = pack();
  const add = (content: string | Buffer, suffix: string) => {
    const name = sha256(content) + suffix;
    archive.entry({ name }, content);
    return name;
  };
  const Layers = layers.map((layer) => add(layer, '.tar'));
  const manifest = Object.entries(CONFIGS).map(([name, config]) => ({
    Config: add(
      JSON.stringify({ ...JSON.parse(configOf(base)), history: undefined, config, rootfs }),
      '.json',
    ),
    RepoTags: [name],
    Layers,
  }));
  archive.entry({ name: 'manifest.json' }, JSON.stringify(manifest));
  archive.finalize();
  await writeFile(path, await buffer(archive));
}

if (import.meta.main) await writeImages(must(process.argv[2], 'the name of the archive is given'));
