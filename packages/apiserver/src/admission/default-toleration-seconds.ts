import type { Toleration } from '@kubelab/api';
import { type AdmissionPlugin, writtenPod } from '../contracts/admission.ts';
import type { ApiServerFlags } from '../flags.ts';

const NOT_READY = 'node.kubernetes.io/not-ready';
const UNREACHABLE = 'node.kubernetes.io/unreachable';

/**
 * Adds tolerations for the not-ready and unreachable taints, unless the pod already has them. They limit how
 * long the pod stays on such a node.
 */
export function defaultTolerationSeconds(flags: ApiServerFlags): AdmissionPlugin {
  return {
    name: 'DefaultTolerationSeconds',
    admit(attributes) {
      const spec = writtenPod(attributes)?.spec;
      if (spec === undefined) return;
      for (const [key, tolerationSeconds] of [
        [NOT_READY, flags['default-not-ready-toleration-seconds']],
        [UNREACHABLE, flags['default-unreachable-toleration-seconds']],
      ] as const) {
        const tolerations = spec.tolerations ?? [];
        if (tolerations.some((toleration) => tolerates(toleration, key))) continue;
        spec.tolerations = [
          ...tolerations,
          { key, operator: 'Exists', effect: 'NoExecute', tolerationSeconds },
        ];
      }
    },
  };
}

function tolerates({ key, effect }: Toleration, taint: string): boolean {
  return (key === taint || !key) && (effect === 'NoExecute' || !effect);
}
