/** Checks whether this node's engine supports the security features that a pod requires. */
import type { AppArmorProfile, SELinuxOptions } from '@kubelab/api';
import type { EngineFeatures } from './runtime.ts';
import type { ContainerSpec, PodObject } from './types.ts';

export const NO_FEATURES: EngineFeatures = { appArmor: false, seLinux: false, userNamespaces: false };

/**
 * Returns the reason to reject a container if this node cannot provide the AppArmor profile that it requires.
 */
export function securityModuleProblem(
  pod: PodObject,
  container: ContainerSpec,
  features: EngineFeatures,
): string | undefined {
  const profile = appArmorProfile(pod, container);
  if (profile !== undefined && profile.type !== 'Unconfined' && !features.appArmor)
    return 'cannot enforce AppArmor: the node needs both the Docker runtime and AppArmor on the host';
  return undefined;
}

/** Returns the container's AppArmor profile, or else the pod's. */
export function appArmorProfile(
  pod: PodObject,
  { securityContext }: ContainerSpec,
): AppArmorProfile | undefined {
  return securityContext?.appArmorProfile ?? pod.spec.securityContext?.appArmorProfile;
}

export function seLinuxOptions(
  pod: PodObject,
  { securityContext }: ContainerSpec,
): SELinuxOptions | undefined {
  return securityContext?.seLinuxOptions ?? pod.spec.securityContext?.seLinuxOptions;
}

/** Returns the AppArmor and SELinux settings as Docker security options: `apparmor=…` and `label=…`. */
export function securityModuleOptions(
  pod: PodObject,
  container: ContainerSpec,
  features: EngineFeatures,
): string[] {
  const profile = appArmorProfile(pod, container);
  const appArmor =
    profile === undefined || profile.type === 'RuntimeDefault' || !features.appArmor
      ? []
      : [`apparmor=${profile.type === 'Unconfined' ? 'unconfined' : (profile.localhostProfile ?? '')}`];
  const labels = features.seLinux ? Object.entries(seLinuxOptions(pod, container) ?? {}) : [];
  return [...appArmor, ...labels.map(([key, value]) => `label=${key}:${String(value)}`)];
}
