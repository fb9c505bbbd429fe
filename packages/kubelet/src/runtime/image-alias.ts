/**
 * Pure functions that convert between image names and aliases such as
 * `127.0.0.1:10260/docker.io/library/web:1`.
 *
 * CRI cannot import images. To load an image, the kubelet serves it from a built-in registry under an alias,
 * and the runtime pulls it from there. The image keeps the alias, because CRI cannot rename images either.
 *
 * Docker and containerd also pull from the image cache under an alias, which the kubelet removes afterwards.
 */
import { normalizeImage, repositoryOf } from '@kubelab/api/image-name';
import { ARCHIVE_REGISTRY } from '@kubelab/component-base/default-networks';
import { digestName } from './by-digest.ts';

export const ALIAS_PREFIX = `${ARCHIVE_REGISTRY.host}:${ARCHIVE_REGISTRY.port}/`;
export const CACHE_PREFIX = /^127\.0\.0\.1:\d+\/kubelab-cache\//;

export function aliasOf(image: string): string {
  // A colon is not allowed in an image path, so replace the one before the registry's port.
  const name = normalizeImage(digestName(image) ?? image);
  return ALIAS_PREFIX + name.replace(/^[^/]+/, (registry) => registry.toLowerCase().replace(':', '__'));
}

/** Returns the alias under which the runtime pulls one version of an image from the image cache. */
export function cacheAliasOf(image: string, digest: string, port: number): string {
  const path = aliasOf(repositoryOf(image)).slice(ALIAS_PREFIX.length);
  return `127.0.0.1:${port}/kubelab-cache/${path.replace(/:latest$/, `@${digest}`)}`;
}

/** Converts an alias back to the original image name. Other names are returned unchanged. */
export function withoutAlias(name: string): string {
  const prefix = name.startsWith(ALIAS_PREFIX) ? ALIAS_PREFIX : CACHE_PREFIX.exec(name)?.[0];
  return prefix === undefined ? name : name.slice(prefix.length).replace(/^([^/]+)__/, '$1:');
}
