import type { KubeObject } from '@kubelab/api';
import { resources, type ServedResource, type ValidationOptions } from '@kubelab/api/server';
import { deviceSelectorProblem } from '@kubelab/cel/devices';
import type { Feature, FeatureGates } from '@kubelab/component-base/feature-gates';

type Segment = string;

/**
 * The pod spec fields that each feature gate controls. They apply to every kind that contains a pod spec. Paths use the same format as
 * `gatedFields`.
 */
export const POD_FIELDS: Readonly<Partial<Record<Feature, readonly string[]>>> = {
  ClusterTrustBundleProjection: ['volumes[].projected.sources[].clusterTrustBundle'],
  ContainerRestartRules: ['containers[].restartPolicyRules', 'initContainers[].restartPolicyRules'],
  ContainerStopSignals: ['containers[].lifecycle.stopSignal', 'initContainers[].lifecycle.stopSignal'],
  EnvFiles: ['containers[].env[].valueFrom.fileKeyRef', 'initContainers[].env[].valueFrom.fileKeyRef'],
  HostnameOverride: ['hostnameOverride'],
  MatchLabelKeysInPodTopologySpread: ['topologySpreadConstraints[].matchLabelKeys'],
  PodCertificateRequest: ['volumes[].projected.sources[].podCertificate'],
  PodLevelResources: ['resources'],
};

const POLICIES = /^mutatingadmissionpolic(ies|ybindings)$/;

/** The effects of feature gates on served and written fields. */
export class GatedRules {
  readonly features: FeatureGates;
  readonly validation: ValidationOptions;
  /** For each resource, the paths of the fields whose feature gate is disabled. */
  readonly #disabled: ReadonlyMap<string, readonly (readonly Segment[])[]>;

  constructor(features: FeatureGates) {
    this.features = features;
    this.validation = {
      allowsScaleToZero: features.enabled('HPAScaleToZero'),
      strictServiceNames: !features.enabled('RelaxedServiceNameValidation'),
      deviceSelectorProblem,
    };
    const whereOff = (gated: typeof POD_FIELDS = {}): string[] =>
      Object.entries(gated).flatMap(([feature, fields]) =>
        features.enabled(feature as Feature) ? [] : fields,
      );
    const ofPods = whereOff(POD_FIELDS);
    this.#disabled = new Map(
      resources.map(({ apiVersion, resource, rules: { podSpecPath, gatedFields } }) => {
        const ofPodSpec = podSpecPath === undefined ? [] : ofPods.map((field) => `${podSpecPath}.${field}`);
        return [`${apiVersion}/${resource}`, [...ofPodSpec, ...whereOff(gatedFields)].map(segmentsOf)];
      }),
    );
  }

  served(enabled: readonly ServedResource[]): readonly ServedResource[] {
    if (this.features.enabled('MutatingAdmissionPolicy')) return enabled;
    return enabled.filter(({ resource }) => !POLICIES.test(resource));
  }

  /** Removes the fields whose feature gate is disabled, unless the stored object already uses them. */
  dropDisabled(
    { apiVersion, resource }: ServedResource,
    object: KubeObject,
    old: KubeObject | undefined,
  ): void {
    for (const path of this.#disabled.get(`${apiVersion}/${resource}`) ?? []) {
      if (old === undefined || !visit(old, path, () => undefined)) visit(object, path, remove);
    }
  }
}

function segmentsOf(path: string): Segment[] {
  return path.replaceAll('[]', '.[]').replaceAll('{}', '.{}').split('.');
}

type Found = (parent: Record<string, unknown>, field: string) => void;

const remove: Found = (parent, field) => {
  // oxlint-disable-next-line typescript/no-dynamic-delete -- the field's name comes from the rules of the kind
  delete parent[field];
};

/** Calls `found` for each field that matches the path, and reports whether any field matched. */
function visit(value: unknown, path: readonly Segment[], found: Found, depth = 0): boolean {
  const segment = path[depth];
  if (segment === undefined || typeof value !== 'object' || value === null) return false;
  if (segment === '[]' || segment === '{}') {
    if (Array.isArray(value) !== (segment === '[]')) return false;
    let isFound = false;
    for (const item of Object.values(value)) isFound = visit(item, path, found, depth + 1) || isFound;
    return isFound;
  }
  const parent = value as Record<string, unknown>;
  if (parent[segment] === undefined) return false;
  if (depth < path.length - 1) return visit(parent[segment], path, found, depth + 1);
  found(parent, segment);
  return true;
}
