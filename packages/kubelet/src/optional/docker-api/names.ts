/** Converts between containerd's full image names and Docker's short ones. */
import { normalizeImage } from '@kubelab/api/image-name';

/**
 * Expands a short name such as `busybox` to `docker.io/library/busybox:latest`. Image IDs are returned
 * unchanged.
 */
export function fullName(name: string): string {
  return /^sha256:[0-9a-f]{64}$/.test(name) ? name : normalizeImage(name);
}

/** Shortens a full name such as `docker.io/library/busybox:latest` to `busybox:latest`. */
export function shortName(name: string): string {
  return name.replace(/^docker\.io\/(?:library\/)?/, '');
}
