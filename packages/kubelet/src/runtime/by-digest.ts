/**
 * The repository under which loaded images get an extra tag that contains their digest. Image archives
 * contain no digests, so a loaded image could not otherwise be found by digest.
 */
const DIGEST_REPOSITORY = 'kubelab.dev/by-digest';

export function digestName(image: string): string | undefined {
  const digest = /@(\w+):([0-9a-f]+)$/.exec(image);
  return digest === null ? undefined : `${DIGEST_REPOSITORY}:${digest[1]}-${digest[2]}`;
}
