/** Describes the image pull that a pod is waiting for, for `why`, the stopwatch and the board. */
import { type ImagePull, imagePullsOf } from '@kubelab/api/image-pulls';
import { isPodTerminal, isTerminating } from '@kubelab/api/pods';
import type { NodeLike, PodLike } from './objects.ts';
import { plainText } from './plain-text.ts';

const IMAGE_CHARACTERS_MAX = 200;

/**
 * Returns a phrase such as `downloading nginx (12 of 63 MB)`, or undefined if the node lists no pull for the
 * pod.
 */
export function imageWaitOf(pod: PodLike, node: NodeLike | undefined): string | undefined {
  if (isTerminating(pod) || isPodTerminal(pod)) return undefined;

  const { initContainers = [], containers = [] } = pod.spec ?? {};
  const statuses = [...(pod.status?.initContainerStatuses ?? []), ...(pod.status?.containerStatuses ?? [])];
  for (const container of [...initContainers, ...containers]) {
    const { state } = statuses.find(({ name }) => name === container.name) ?? {};
    const isNew = /^(ContainerCreating|PodInitializing)$/.test(state?.waiting?.reason ?? '');
    if (state === undefined || isNew) {
      const text = describePull(imagePullsOf(node), container.image);
      if (text !== undefined) return text;
    } else if (initContainers.includes(container)) {
      // The later containers wait for this one, even if another pod is pulling their images.
      const isSidecarUp = container.restartPolicy === 'Always' && state.running !== undefined;
      if (state.terminated?.exitCode !== 0 && !isSidecarUp) return undefined;
    }
  }
  return undefined;
}

export function describePull(pulls: readonly ImagePull[], image: string | undefined): string | undefined {
  const pull = pulls.find((each) => each.image === image);
  if (pull === undefined) return undefined;
  if (pull.state === 'downloading')
    return isUnpacking(pull) ? `unpacking ${nameOf(pull)}` : `downloading ${withProgress(pull)}`;

  const [first, ...others] = pulls.slice(0, pulls.indexOf(pull));
  const more = others.length === 0 ? '' : ` and ${others.length} more`;
  return `${nameOf(pull)} is queued${first === undefined ? '' : ` behind ${withProgress(first)}${more}`}`;
}

function withProgress(pull: ImagePull): string {
  const { bytes, totalBytes } = pull;
  if (bytes === undefined) return nameOf(pull);
  if (isUnpacking(pull)) return `${nameOf(pull)} (unpacking)`;

  const size = (value: number) => (value / 1e6).toFixed((totalBytes || bytes) < 10e6 ? 1 : 0);
  return `${nameOf(pull)} (${size(bytes)} ${totalBytes ? `of ${size(totalBytes)} MB` : 'MB so far'})`;
}

function isUnpacking({ bytes = 0, totalBytes = 0 }: ImagePull): boolean {
  return totalBytes > 0 && bytes >= totalBytes;
}

function nameOf({ image }: ImagePull): string {
  return plainText(image.replace(/\s+/g, ' '), IMAGE_CHARACTERS_MAX);
}
