/** Parses image names by the rules of the `distribution` project, which all runtimes use. Pure. */
export const DEFAULT_REGISTRY = 'docker.io';

export interface ImageName {
  /** The host and port, such as `quay.io`. */
  readonly registry: string;
  /** The repository's path in the registry, such as `library/nginx`. */
  readonly path: string;
  readonly tag: string | undefined;
  readonly digest: string | undefined;
}

/** A first part with a capital letter cannot be a repository, so it counts as a host. */
const PARTS = /^(?:(localhost|[^/]*[.:A-Z][^/]*)\/)?([^:@]*)(?::([^@]*))?(?:@(.*))?$/s;

/** Splits a name, and fills in the default registry. It accepts any text, and does not validate the parts. */
export function parseImageName(image: string): ImageName {
  const [, host = DEFAULT_REGISTRY, path = '', tag, digest] = PARTS.exec(image) ?? [];
  const registry = host === 'index.docker.io' ? DEFAULT_REGISTRY : host;
  const isOfficial = registry === DEFAULT_REGISTRY && !path.includes('/');
  return { registry, path: isOfficial ? `library/${path}` : path, tag, digest };
}

/** Returns `quay.io` for `quay.io/a/b:1`, and `docker.io` for `nginx`. */
export function registryOf(image: string): string {
  return parseImageName(image).registry;
}

/**
 * Reports whether the name begins with a registry. podman puts `localhost/` before the names of local builds.
 */
export function namesRegistry(image: string): boolean {
  return (PARTS.exec(image)?.[1] ?? 'localhost') !== 'localhost';
}

/** Returns the full name without a tag or digest: `docker.io/library/nginx` for `nginx:1`. */
export function repositoryOf(image: string): string {
  const { registry, path } = parseImageName(image);
  return `${registry}/${path}`;
}

/** Expands the short forms of a name: `busybox` → `docker.io/library/busybox:latest`. */
export function normalizeImage(image: string): string {
  const { registry, path, tag, digest } = parseImageName(withTag(image));
  return `${registry}/${path}${tag === undefined ? '' : `:${tag}`}${digest === undefined ? '' : `@${digest}`}`;
}

/** Adds `:latest` if the name has neither a tag nor a digest. */
export function withTag(image: string): string {
  const { tag, digest } = parseImageName(image);
  return tag === undefined && digest === undefined ? `${image}:latest` : image;
}
