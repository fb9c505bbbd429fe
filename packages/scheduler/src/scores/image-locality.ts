import { SCORE_MAX, type ScorePlugin } from '../core/framework.ts';

const BYTES_MIN = 23 * 1024 * 1024;
const BYTES_MAX_PER_CONTAINER = 1000 * 1024 * 1024;

/**
 * Prefers nodes that already have the pod's images. Each image is weighted by its size and by the fraction of
 * nodes that have it. The fraction keeps the only node with an image from attracting all pods.
 */
export const imageLocality: ScorePlugin = {
  name: 'ImageLocality',
  score({ pod }, { nodes }) {
    const { initContainers = [], containers, volumes = [] } = pod.spec;
    const images = [
      ...[...initContainers, ...containers].map(({ image = '' }) => image),
      ...volumes.flatMap(({ image }) => image?.reference ?? []),
    ].map(withTag);
    const spread = images.map(
      (image) => nodes.filter((node) => node.imageBytes.has(image)).length / nodes.length,
    );
    if (spread.every((share) => share === 0)) return undefined;
    const bytesMax = BYTES_MAX_PER_CONTAINER * images.length;
    return {
      score(node) {
        const bytes = images.reduce(
          (sum, image, i) => sum + (node.imageBytes.get(image) ?? 0) * (spread[i] ?? 0),
          0,
        );
        const bounded = Math.min(Math.max(Math.floor(bytes), BYTES_MIN), bytesMax);
        return Math.floor((SCORE_MAX * (bounded - BYTES_MIN)) / (bytesMax - BYTES_MIN));
      },
    };
  },
};

/** Appends `:latest` to an untagged image name, because nodes always report images with a tag. */
function withTag(image: string): string {
  return image.lastIndexOf(':') <= image.lastIndexOf('/') ? `${image}:latest` : image;
}
