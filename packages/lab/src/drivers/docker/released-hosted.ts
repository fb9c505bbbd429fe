/** The released path `drivers/docker/hosted`. In `released-paths.ts`, `placeManifest` is that of netns. */
export { prepareHosts } from '../static-pods.ts';
export { placeManifest } from './static-pods.ts';
