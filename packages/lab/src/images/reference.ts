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
 * Reports whether the engine resolved `name` to a different image, whose `tags` do not include that name. For example, podman resolves
 * `web:1` to `localhost/web:1`. Always false for a digest or an id, which match exactly.
 */
export function isOtherImage(name: string, tags: readonly string[]): boolean {
  if (/@|^(sha256:)?[0-9a-f]{12,64}$/.test(name) || tags.length === 0) return false;
  return !tags.some((tag) => normalizeImage(tag) === normalizeImage(name));
}

/** Appends the default tag `:latest` if the name has no tag or digest. */
export function withTag(name: string): string {
  return name.includes('@') || name.slice(name.lastIndexOf('/') + 1).includes(':') ? name : `${name}:latest`;
}
