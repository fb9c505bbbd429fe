/** Converts between containerd's full image names and Docker's short ones. */
import { registryOf, withTag } from '../../core/image-names.ts';

/** Expands a short name such as `busybox` to `docker.io/library/busybox:latest`. Image IDs are returned unchanged. */
export function fullName(name: string): string {
  if (/^sha256:[0-9a-f]{64}$/.test(name)) return name;
  const registry = registryOf(name);
  const path = name.startsWith(`${registry}/`) ? name.slice(registry.length + 1) : name;
  const isOfficial = registry === 'docker.io' && !path.includes('/');
  return withTag(`${registry}/${isOfficial ? 'library/' : ''}${path}`);
}

/** Shortens a full name such as `docker.io/library/busybox:latest` to `busybox:latest`. */
export function shortName(name: string): string {
  return name.replace(/^docker\.io\/(?:library\/)?/, '');
}
