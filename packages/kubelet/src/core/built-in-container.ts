import { builtInContainer } from '@kubelab/api/pods';
import type { PodObject } from './types.ts';

/**
 * Returns a copy of the pod in which the container that represents a built-in node component runs the idle placeholder `image`. The rest of
 * the spec is unchanged, so the pod's probes report the state of that component. Other pods are returned as they are.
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
