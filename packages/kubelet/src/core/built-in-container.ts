import { builtInContainer } from '@kubelab/api/pods';
import type { PodObject } from './types.ts';

/**
 * If a container represents one of the node's built-in components, returns a copy of the pod in which that container runs `image`, which
 * only waits. The rest of the spec applies as usual, so the pod's probes report the state of that component.
 */
export function withPlaceholder(pod: PodObject, image: string): PodObject {
  const name = builtInContainer(pod);
  if (name === undefined) return pod;
  const placeholder = { image, imagePullPolicy: 'Never', command: undefined, args: undefined };
  const containers = pod.spec.containers.map((each) =>
    each.name === name ? { ...each, ...placeholder } : each,
  );
  return { ...pod, spec: { ...pod.spec, containers } };
}
