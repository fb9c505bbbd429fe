import { createHash } from 'node:crypto';

/** The configuration of an image for this machine's processor with one layer, and its SHA-256, which is the image's id. */
export function imageConfig(
  layerDigest: string,
  config: { readonly Env: readonly string[]; readonly Cmd?: readonly string[] },
): { readonly text: string; readonly digest: string } {
  const text = JSON.stringify({
    architecture: process.arch === 'arm64' ? 'arm64' : 'amd64',
    os: 'linux',
    config,
    rootfs: { type: 'layers', diff_ids: [`sha256:${layerDigest}`] },
    history: [{}],
  });
  return { text, digest: createHash('sha256').update(text).digest('hex') };
}
