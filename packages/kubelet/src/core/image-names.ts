/** Helpers for image names, such as finding an image's registry and its archive file names. */
const DEFAULT_REGISTRY = 'docker.io';

/** Returns `quay.io` for `quay.io/a/b:1`, and `docker.io` for `nginx`. */
export function registryOf(image: string): string {
  const first = image.split('/')[0] ?? '';
  const isHost = image.includes('/') && (/[.:]/.test(first) || first === 'localhost');
  return isHost ? first : DEFAULT_REGISTRY;
}

/** Returns the full name without a tag or digest: `docker.io/library/nginx` for `nginx:1`. */
export function repositoryOf(image: string): string {
  const registry = registryOf(image);
  const name = image.replace(/@.*$/, '').replace(/:[^/]*$/, '');
  const path = name.startsWith(`${registry}/`) ? name.slice(registry.length + 1) : name;
  return `${registry}/${registry === DEFAULT_REGISTRY && !path.includes('/') ? 'library/' : ''}${path}`;
}

/** Adds `:latest` if the name has neither a tag nor a digest. */
export function withTag(image: string): string {
  if (image.includes('@')) return image;
  const last = image.slice(image.lastIndexOf('/') + 1);
  return last.includes(':') ? image : `${image}:latest`;
}

const NAME_PART = '[a-z0-9]+(?:(?:[._]|__|-+)[a-z0-9]+)*';
const HOST_PART = '[a-zA-Z0-9](?:[a-zA-Z0-9-]*[a-zA-Z0-9])?';
const REFERENCE = new RegExp(
  `^(?:(?:${HOST_PART}(?:\\.${HOST_PART})*|\\[[a-fA-F0-9:]+\\])(?::\\d+)?/)?${NAME_PART}(?:/${NAME_PART})*` +
    '(?::\\w[\\w.-]{0,127})?(?:@[A-Za-z][A-Za-z0-9]*(?:[-_+.][A-Za-z][A-Za-z0-9]*)*:[0-9a-fA-F]{32,})?$',
);
const PATH_CHARS_MAX = 255;

/**
 * Returns the reason why the image name is invalid, or undefined if it is valid. The messages match those of the `distribution` project's
 * parser.
 */
export function imageNameProblem(image: string): string | undefined {
  if (/^[a-f0-9]{64}$/.test(image))
    return `invalid repository name (${image}), cannot specify 64-byte hexadecimal strings`;
  // A first part with a capital letter cannot be a repository, so it counts as a host.
  const [, host = DEFAULT_REGISTRY, rest = image] = /^(localhost|[^/]*[.:A-Z][^/]*)\/(.*)$/.exec(image) ?? [];
  const [path = ''] = (host === DEFAULT_REGISTRY && !rest.includes('/') ? `library/${rest}` : rest).split(
    ':',
  );
  if (path !== path.toLowerCase())
    return `invalid reference format: repository name (${path}) must be lowercase`;
  if (!REFERENCE.test(image)) return 'invalid reference format';
  if (path.replace(/@.*/, '').length > PATH_CHARS_MAX)
    return `repository name must not be more than ${PATH_CHARS_MAX} characters`;
  if (!image.includes('@')) return undefined;
  const [, bits, hex = ''] = /@sha(256|384|512):(.*)$/.exec(image) ?? [];
  if (bits === undefined) return 'unsupported digest algorithm';
  if (hex.length * 4 !== Number(bits)) return 'invalid checksum digest length';
  return hex === hex.toLowerCase() ? undefined : 'invalid checksum digest format';
}

/** Returns the file names that an archive of the image may have, without the folder. */
export function archiveNames(image: string): string[] {
  const names = [withTag(image), image].map((name) => `${name.replaceAll(/[/:@]/g, '_')}.tar`);
  return [...new Set(names)];
}

/**
 * Returns the image pull policy. The default is Always for `:latest` or no tag, and IfNotPresent otherwise. Only static pods need this
 * default, because the API server sets the policy of other pods.
 */
export function pullPolicyOf(container: {
  readonly image?: string | undefined;
  readonly imagePullPolicy?: string | undefined;
}): string {
  return (
    container.imagePullPolicy ??
    (withTag(container.image ?? '').endsWith(':latest') ? 'Always' : 'IfNotPresent')
  );
}
