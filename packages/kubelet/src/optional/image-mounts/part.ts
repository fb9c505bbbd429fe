/**
 * Supplies the programs of add-on images. Those images are empty, and the node's own files are mounted into
 * their containers, so that a pod's spec can be the same as on any other cluster.
 */
import { readFile } from 'node:fs/promises';
import type { OptionalPart, PartContext } from '../part.ts';

interface ImageMounts {
  /**
   * If set, only pods in this namespace get the mounts, because other namespaces may be forbidden to use
   * hostPath volumes.
   */
  readonly namespace?: string;
  /** For each image name without its tag, maps a path in the container to a path on the node. */
  readonly mounts: Readonly<Record<string, Readonly<Record<string, string>>>>;
}

export async function createPart({
  flags,
}: {
  readonly flags: Pick<PartContext['flags'], 'image-mounts-file'>;
}): Promise<OptionalPart> {
  const text = await readFile(flags['image-mounts-file'] ?? '', 'utf8');
  const { namespace, mounts } = JSON.parse(text) as ImageMounts;
  const byImage = new Map(Object.entries(mounts));
  return {
    grant({ metadata }, { image = '' }) {
      if (namespace !== undefined && metadata.namespace !== namespace) return {};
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
