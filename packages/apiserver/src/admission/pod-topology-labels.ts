import { type Binding, type KubeObject, Node, type Pod } from '@kubelab/api';
import { type AdmissionPlugin, isCore } from '../contracts/admission.ts';
import type { Lookup } from '../objects/lookup.ts';

const LABELS = ['topology.kubernetes.io/zone', 'topology.kubernetes.io/region'] as const;

/** Copies the zone and region of a pod's node to the pod's labels, where its containers can read them. */
export function podTopologyLabels(lookup: Lookup): AdmissionPlugin {
  return {
    name: 'PodTopologyLabels',
    admit(attributes) {
      const { operation, subresource, object } = attributes;
      const isBinding = isCore(attributes, 'bindings') || subresource === 'binding';
      if (operation !== 'CREATE' || object === undefined) return;
      if (!isBinding && !(isCore(attributes, 'pods') && subresource === '')) return;
      const name = isBinding ? (object as KubeObject & Binding).target.name : (object as Pod).spec.nodeName;
      const labels = name ? lookup.get(Node, name)?.metadata.labels : undefined;
      for (const key of LABELS) {
        const value = labels?.[key];
        if (value !== undefined) object.metadata.labels = { [key]: value, ...object.metadata.labels };
      }
    },
  };
}
