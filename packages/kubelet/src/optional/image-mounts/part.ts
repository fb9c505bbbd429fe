/**
 * Supplies the programs of add-on images. Those images are empty, and the node's own files are mounted into their containers, so that a
 * pod's spec can be the same as on any other cluster.
 */
import { readFile } from 'node:fs/promises';
import type { OptionalPart, PartContext } from '../part.ts';

/** For each image name without its tag, maps a path in the container to a path on the node. */
type ImageMounts = Readonly<Record<string, Readonly<Record<string, string>>>>;

export async function createPart({
  flags,
}: {
  readonly flags: Pick<PartContext['flags'], 'image-mounts-file'>;
}): Promise<OptionalPart> {
  const text = await readFile(flags['image-mounts-file'] ?? '', 'utf8');
  const byImage = new Map(Object.entries(JSON.parse(text) as ImageMounts));
  return {
    grant({ metadata }, { image = '' }) {
      // Other namespaces may be forbidden to use hostPath volumes, so their pods must not see the node's files in this way either.
      if (metadata.namespace !== 'kube-system') return {};
      const paths = Object.entries(byImage.get(image.replace(/:[^/]*$/, '')) ?? {});
      return {
        mounts: paths.map(([containerPath, hostPath]) => ({
          containerPath,
          hostPath,
          readOnly: true,
          propagation: 'private',
        })),
      };
    },
  };
}
