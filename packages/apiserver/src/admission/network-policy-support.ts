import { NetworkPolicy, Node, semanticEqual } from '@kubelab/api';
import { otherEnforcerOf, POLICY_GAP } from '@kubelab/api/cni';
import { type AdmissionPlugin, refused } from '../contracts/admission.ts';
import type { DefaultClassDeps } from './default-class.ts';

/** Rejects a new or changed NetworkPolicy if kubelab's pod network cannot enforce it on one of the nodes. */
export function networkPolicySupport({ lookup, upToDate }: DefaultClassDeps): AdmissionPlugin {
  return {
    name: 'NetworkPolicySupport',
    async validate(attributes) {
      const { resource, object, old } = attributes;
      if (resource.group !== NetworkPolicy.group || resource.resource !== NetworkPolicy.resource) return;
      const [spec, oldSpec] = [object, old].map((one) => (one as NetworkPolicy | undefined)?.spec);
      if (object === undefined || semanticEqual(spec, oldSpec)) return;

      await upToDate();
      for (const node of lookup.list(Node)) {
        const { name, annotations } = node.metadata;
        const gap = annotations?.[POLICY_GAP];
        if (gap === undefined || otherEnforcerOf(node) !== undefined) continue;
        throw refused(attributes, `kubelab cannot enforce NetworkPolicies on node ${name}: ${gap}`);
      }
    },
  };
}
