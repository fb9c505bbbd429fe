/** The features that this kubelet lists in its Node's `status.declaredFeatures`. */
import type { FeatureGates } from '@kubelab/component-base/feature-gates';
import type { Refusal } from './admission.ts';

/** Returns the names in alphabetical order, which the API requires. */
export function declaredFeatures(gates: FeatureGates): string[] {
  const features = {
    DRAOptionalNodeOperations: gates.enabled('DRAOptionalNodeOperations'),
    ExtendWebSocketsToKubelet: true,
    InPlacePodLevelResourcesVerticalScaling: true,
    InPlacePodVerticalScalingInitContainers: true,
    InPlacePodVerticalScalingMemoryBackedVolumes: gates.enabled(
      'InPlacePodVerticalScalingMemoryBackedVolumes',
    ),
    PodCertificateMLDSA: gates.enabled('PodCertificateMLDSA'),
    RestartAllContainersOnContainerExits: gates.enabled('RestartAllContainersOnContainerExits'),
  };
  return Object.entries(features).flatMap(([name, isOn]) => (isOn ? name : []));
}

/** Rejects a pod or a resize that needs a feature which this node does not declare. */
export function featureRefusal(needed: readonly string[], declared: readonly string[]): Refusal | undefined {
  const missing = needed.filter((name) => !declared.includes(name));
  if (missing.length === 0) return undefined;

  const message = `Pod requires node features that are not available: ${missing.join(', ')}`;
  return { reason: 'PodFeatureUnsupported', message };
}
