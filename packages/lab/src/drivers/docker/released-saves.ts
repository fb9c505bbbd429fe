/** Exports of earlier releases. They load the Docker driver on first use, because other labs do not need it. */
import type * as saves from './saves.ts';

const load = () => import('./saves.ts');

export const holdContainers: typeof saves.holdContainers = async (...args) =>
  (await load()).holdContainers(...args);
export const placesInContainers: typeof saves.placesInContainers = async (...args) =>
  (await load()).placesInContainers(...args);
export const viaContainer: typeof saves.viaContainer = async (...args) =>
  (await load()).viaContainer(...args);
