import { Namespace, ownValue, type Pod } from '@kubelab/api';
import { type AdmissionPlugin, isCoreObject, refused } from '../contracts/admission.ts';
import type { Lookup } from '../objects/lookup.ts';

const ANNOTATION = 'scheduler.alpha.kubernetes.io/node-selector';

/** Restricts pods to the nodes that match the node selector annotation of their namespace. */
export function podNodeSelector(lookup: Lookup): AdmissionPlugin {
  return {
    name: 'PodNodeSelector',
    async admit(attributes) {
      const { operation, namespace, object } = attributes;
      if (!isCoreObject(attributes, 'pods') || operation !== 'CREATE') return;
      const found = await lookup.fresh(Namespace, namespace);
      const wanted = (found?.metadata.annotations?.[ANNOTATION] ?? '')
        .split(',')
        .filter((pair) => pair.trim() !== '');
      const { spec } = object as Pod;
      for (const pair of wanted) {
        const [key = '', value = ''] = pair.split('=', 2).map((part) => part.trim());
        const own = ownValue(spec.nodeSelector, key);
        if (own !== undefined && own !== value)
          throw refused(
            attributes,
            'pod node label selector conflicts with its namespace node label selector',
          );
        spec.nodeSelector = { ...spec.nodeSelector, [key]: value };
      }
    },
  };
}
