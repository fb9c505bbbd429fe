/**
 * Webhooks and admission policies from files on the API server. They apply from the first request, cannot be
 * changed through the API, and can protect the admission configuration in the API. `manifests.ts` reads and
 * reloads the files. The four plugins in `admission/` use them next to the stored objects.
 */
import type { OptionalPart } from '../part.ts';

export const admissionManifests: OptionalPart = {
  async followManifests(folder, context) {
    const { followManifests } = await import('./manifests.ts');
    await followManifests(folder, context);
  },
};
