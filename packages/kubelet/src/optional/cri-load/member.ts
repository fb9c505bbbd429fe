import type { ComponentOptions } from '@kubelab/component-base';
import { CriClient } from '../../runtime/cri/client.ts';
import { pulledImages } from '../../runtime/cri/images.ts';

const flags = {
  'container-runtime-endpoint': {
    type: 'string',
    default: 'unix:///var/run/crio/crio.sock',
    description: 'the socket of the runtime',
  },
  'scratch-dir': {
    type: 'string',
    default: '/var/tmp',
    description: 'the folder in which the archive is unpacked',
  },
} as const;

/**
 * Imports an image archive into a CRI runtime. `kubelab load` runs this on nodes whose runtime has no import
 * tool of its own.
 */
export const criLoad: ComponentOptions<typeof flags> = {
  name: 'cri-load',
  summary: 'Loads a "docker save" archive from standard input into a CRI runtime, such as CRI-O.',
  flags,
  async start({ flags: given, clock, onStop, stop }) {
    const client = new CriClient(given['container-runtime-endpoint']);
    onStop(() => client.close());
    await pulledImages(client, given['scratch-dir'], clock).loadImage(process.stdin, '');
    stop();
  },
};
