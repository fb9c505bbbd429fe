import type { KubeObject } from '@kubelab/api';
import type { ServedResource, ValidationOptions } from '@kubelab/api/server';
import { deviceSelectorProblem } from '@kubelab/cel/devices';
import type { FeatureGates } from '@kubelab/component-base/feature-gates';
import { disabledFields, dropFields, type GatedField } from './gated-fields.ts';

const POLICIES = /^mutatingadmissionpolic(ies|ybindings)$/;

/** The effects of feature gates on served and written fields. */
export class GatedRules {
  readonly features: FeatureGates;
  readonly validation: ValidationOptions;
  /** The fields whose feature gate is disabled, for each kind that has been written. */
  readonly #disabled = new Map<string, readonly GatedField[]>();

  constructor(features: FeatureGates) {
    this.features = features;
    this.validation = {
      features,
      deviceSelectorProblem,
      wholeCapacities: !features.enabled('DRAFractionalCapacityRange'),
    };
  }

  served(enabled: readonly ServedResource[]): readonly ServedResource[] {
    return enabled.filter(({ resource }) => {
      if (resource === 'clustertrustbundles') return this.features.enabled('ClusterTrustBundle');
      return !POLICIES.test(resource) || this.features.enabled('MutatingAdmissionPolicy');
    });
  }

  /** Removes the fields whose feature gate is disabled, unless the stored object already uses them. */
  dropDisabled({ schema, rules }: ServedResource, object: KubeObject, old: KubeObject | undefined): void {
    if (rules.isCustom === true) return;
    const fields = this.#disabled.get(schema) ?? disabledFields(schema, this.features);
    this.#disabled.set(schema, fields);
    dropFields(fields, object, old);
  }
}
