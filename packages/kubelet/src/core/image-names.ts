/** Validates image names, and derives archive file names and the default pull policy from them. */
import { parseImageName, registryOf, repositoryOf, withTag } from '@kubelab/api/image-name';

export { registryOf, repositoryOf, withTag };

const NAME_PART = '[a-z0-9]+(?:(?:[._]|__|-+)[a-z0-9]+)*';
const HOST_PART = '[a-zA-Z0-9](?:[a-zA-Z0-9-]*[a-zA-Z0-9])?';
const REFERENCE = new RegExp(
  `^(?:(?:${HOST_PART}(?:\\.${HOST_PART})*|\\[[a-fA-F0-9:]+\\])(?::\\d+)?/)?${NAME_PART}(?:/${NAME_PART})*` +
    '(?::\\w[\\w.-]{0,127})?(?:@[A-Za-z][A-Za-z0-9]*(?:[-_+.][A-Za-z][A-Za-z0-9]*)*:[0-9a-fA-F]{32,})?$',
);
const PATH_CHARS_MAX = 255;

/**
 * Returns the reason why the image name is invalid, or undefined if it is valid. The messages match those of
 * the `distribution` project's parser.
 */
export function imageNameProblem(image: string): string | undefined {
  if (/^[a-f0-9]{64}$/.test(image))
    return `invalid repository name (${image}), cannot specify 64-byte hexadecimal strings`;
  const { path } = parseImageName(image);
  if (path !== path.toLowerCase())
    return `invalid reference format: repository name (${path}) must be lowercase`;
  if (!REFERENCE.test(image)) return 'invalid reference format';
  if (path.length > PATH_CHARS_MAX)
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
 * Returns the image pull policy. The default is Always for `:latest` or no tag, and IfNotPresent otherwise.
 * Only static pods need this default, because the API server sets the policy of other pods.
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
