import { normalizeImage, withTag } from '@kubelab/api/image-name';

export { normalizeImage, withTag };

/**
 * Reports whether the engine resolved `name` to a different image, whose `tags` do not include that name. For
 * example, podman resolves `web:1` to `localhost/web:1`. Always false for a digest or an id, which match
 * exactly.
 */
export function isOtherImage(name: string, tags: readonly string[]): boolean {
  if (/@|^(sha256:)?[0-9a-f]{12,64}$/.test(name) || tags.length === 0) return false;
  return !tags.some((tag) => normalizeImage(tag) === normalizeImage(name));
}
