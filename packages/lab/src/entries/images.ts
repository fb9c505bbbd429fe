/** Image references, archives and the image store of a lab. */
export { readArchive } from '../images/archive.ts';
export {
  type Blob,
  type CachedImage,
  ImageCache,
  isBlob,
  isDigest,
  isWithheld,
  sizeOfBlobs,
} from '../images/cache.ts';
export { freeBytes } from '../images/check-tar.ts';
export { getFromEngine } from '../drivers/docker/engine-api.ts';
export { imageConfig } from '../images/empty-image.ts';
export { entriesOf, type ManifestEntry, plainArchive } from '../images/plain-archive.ts';
export { isOtherImage, normalizeImage, withTag } from '../images/reference.ts';
export { REGISTRY_PASSWORD_FILE } from '../images/registry-password.ts';
export { ImageStore } from '../images/store.ts';
