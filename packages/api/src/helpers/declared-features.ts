/**
 * Determines which kubelet features a pod needs. A node lists its features in `status.declaredFeatures`, so
 * that the scheduler and the API server keep such pods away from older kubelets, which would ignore a field.
 *
 * In Kubernetes: staging/src/k8s.io/component-helpers/nodedeclaredfeatures.
 */
import type { Pod, Volume } from '../generated/kinds.ts';
import type { DeepReadonly } from './deep-readonly.ts';
import { isSidecar } from './pods.ts';
import { semanticEqual } from './semantic-equal.ts';

type Spec = DeepReadonly<Pod['spec']>;

/** Returns the features that a node needs to start the pod. */
export function featuresToRun({ containers, initContainers = [], volumes = [] }: Spec): string[] {
  return needed({
    PodCertificateMLDSA: volumes.some(({ projected }) =>
      projected?.sources?.some(({ podCertificate }) => podCertificate?.keyType.startsWith('MLDSA')),
    ),
    RestartAllContainersOnContainerExits: [...initContainers, ...containers].some(({ restartPolicyRules }) =>
      restartPolicyRules?.some(({ action }) => action === 'RestartAllContainers'),
    ),
  });
}

/** Returns the features that a node needs to resize a running pod from `old` to `spec`. */
export function featuresToResize(spec: Spec, old: Spec): string[] {
  const sizes = ({ volumes }: Spec) => volumes?.filter(isMemoryEmptyDir).map((v) => v.emptyDir?.sizeLimit);

  return needed({
    InPlacePodLevelResourcesVerticalScaling: !semanticEqual(spec.resources, old.resources),
    InPlacePodVerticalScalingInitContainers: spec.initContainers?.some(
      (container, index) =>
        !isSidecar(container) && !semanticEqual(container.resources, old.initContainers?.[index]?.resources),
    ),
    InPlacePodVerticalScalingMemoryBackedVolumes: !semanticEqual(sizes(spec), sizes(old)),
  });
}

export function isMemoryEmptyDir({ emptyDir }: DeepReadonly<Volume>): boolean {
  return emptyDir?.medium === 'Memory';
}

function needed(features: Readonly<Record<string, boolean | undefined>>): string[] {
  return Object.keys(features).filter((name) => features[name]);
}
