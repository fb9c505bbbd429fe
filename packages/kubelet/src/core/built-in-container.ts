import { builtInContainer } from '@kubelab/api/pods';
import type { PodObject } from './types.ts';

/**
 * Some pods have a container that only stands for a component that is built into the node. Returns a copy of
 * such a pod in which that container runs the idle placeholder `image`. The rest of the spec is unchanged, so
 * the pod's probes report the state of the built-in component. Other pods are returned unchanged.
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
