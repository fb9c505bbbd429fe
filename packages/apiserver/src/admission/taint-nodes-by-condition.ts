import type { Node } from '@kubelab/api';
import { type AdmissionPlugin, isCoreObject } from '../contracts/admission.ts';

const NOT_READY = { key: 'node.kubernetes.io/not-ready', effect: 'NoSchedule' } as const;

/** Adds the `not-ready` taint to new nodes, so that no pod is scheduled to a node before it is ready. */
export const taintNodesByCondition: AdmissionPlugin = {
  name: 'TaintNodesByCondition',
  admit(attributes) {
    if (!isCoreObject(attributes, 'nodes') || attributes.operation !== 'CREATE') return;
    const node = attributes.object as Node;
    const taints = node.spec?.taints ?? [];
    if (taints.some(({ key, effect }) => key === NOT_READY.key && effect === NOT_READY.effect)) return;
    node.spec = { ...node.spec, taints: [...taints, { ...NOT_READY }] };
  },
};
