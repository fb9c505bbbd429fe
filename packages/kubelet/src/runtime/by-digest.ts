/**
 * Image archives contain no digests, so a loaded image cannot be found by its digest. As a workaround, the image is also tagged in this
 * repository, with the digest as its tag.
 */
const DIGEST_REPOSITORY = 'kubelab.dev/by-digest';

export function digestName(image: string): string | undefined {
  const digest = /@(\w+):([0-9a-f]+)$/.exec(image);
  return digest === null ? undefined : `${DIGEST_REPOSITORY}:${digest[1]}-${digest[2]}`;
}
