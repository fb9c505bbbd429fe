/** Normalizes the short forms of an image's name: `busybox` → `docker.io/library/busybox:latest`. */
export function normalizeImage(name: string): string {
  const slash = name.indexOf('/');
  const first = slash < 0 ? '' : name.slice(0, slash);
  const hasRegistry = first.includes('.') || first.includes(':') || first === 'localhost';
  const registry = hasRegistry ? first : 'docker.io';
  let path = hasRegistry ? name.slice(slash + 1) : name;
  if (registry === 'docker.io' && !path.includes('/')) path = `library/${path}`;
  return `${registry}/${withTag(path)}`;
}

/**
 * Reports whether the image that an engine found for `name` is actually a different image, judging by its tags. For example, podman finds
 * `localhost/web:1` for `web:1`. Digests and ids always match exactly.
 */
export function isOtherImage(name: string, tags: readonly string[]): boolean {
  if (/@|^(sha256:)?[0-9a-f]{12,64}$/.test(name) || tags.length === 0) return false;
  return !tags.some((tag) => normalizeImage(tag) === normalizeImage(name));
}

/** Appends the default tag `:latest` if the name has no tag or digest. */
export function withTag(name: string): string {
  return name.includes('@') || name.slice(name.lastIndexOf('/') + 1).includes(':') ? name : `${name}:latest`;
}
