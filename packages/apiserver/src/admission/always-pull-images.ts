import { type AdmissionPlugin, writtenPod } from '../contracts/admission.ts';

/**
 * Forces `imagePullPolicy: Always`, so that every pod needs credentials for a private image, even if the
 * image is cached on the node.
 */
export const alwaysPullImages: AdmissionPlugin = {
  name: 'AlwaysPullImages',
  admit(attributes) {
    const spec = writtenPod(attributes)?.spec;
    const { containers = [], initContainers = [], ephemeralContainers = [] } = spec ?? {};
    for (const container of [...containers, ...initContainers, ...ephemeralContainers])
      container.imagePullPolicy = 'Always';
  },
};
