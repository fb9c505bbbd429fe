import { type AdmissionPlugin, writtenPod } from './plugin.ts';

/** Always pulls images, so that each pod needs credentials for a private image, even if the node has it already. */
export const alwaysPullImages: AdmissionPlugin = {
  name: 'AlwaysPullImages',
  admit(attributes) {
    const spec = writtenPod(attributes)?.spec;
    const { containers = [], initContainers = [], ephemeralContainers = [] } = spec ?? {};
    for (const container of [...containers, ...initContainers, ...ephemeralContainers])
      container.imagePullPolicy = 'Always';
  },
};
