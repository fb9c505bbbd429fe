import { featuresToResize, type Pod } from '@kubelab/api';
import { type AdmissionPlugin, refused } from '../contracts/admission.ts';
import type { Lookup } from '../objects/lookup.ts';
import { nodeOf, resizedPod } from './pod-resize-validator.ts';

/**
 * Rejects a pod update that needs a feature which the pod's node does not list in `status.declaredFeatures`.
 */
export function nodeDeclaredFeatureValidator(lookup: Lookup): AdmissionPlugin {
  return {
    name: 'NodeDeclaredFeatureValidator',
    validate(attributes) {
      const pod = resizedPod(attributes);
      const required = pod === undefined ? [] : featuresToResize(pod.spec, (attributes.old as Pod).spec);
      if (pod === undefined || required.length === 0) return undefined;
      return nodeOf(pod, attributes, lookup).then(({ metadata, status }) => {
        const missing = required.filter((name) => status?.declaredFeatures?.includes(name) !== true);
        if (missing.length === 0) return;
        const why = `pod update requires features ${missing.join(', ')} which are not available on node "${metadata.name}"`;
        throw refused(attributes, why);
      });
    },
  };
}
