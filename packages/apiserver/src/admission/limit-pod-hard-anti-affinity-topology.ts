import { type AdmissionPlugin, refused, writtenPod } from '../contracts/admission.ts';

const HOSTNAME = 'kubernetes.io/hostname';

/**
 * Required pod anti-affinity may only use the hostname topology key, so that a pod cannot keep other pods out
 * of a whole zone.
 */
export const limitPodHardAntiAffinityTopology: AdmissionPlugin = {
  name: 'LimitPodHardAntiAffinityTopology',
  validate(attributes) {
    const { podAntiAffinity } = writtenPod(attributes)?.spec.affinity ?? {};
    const wide = podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.find(
      ({ topologyKey }) => topologyKey !== HOSTNAME,
    );
    if (wide === undefined) return;
    const has = `affinity.PodAntiAffinity.RequiredDuringScheduling has TopologyKey ${wide.topologyKey}`;
    throw refused(attributes, `${has} but only key ${HOSTNAME} is allowed`);
  },
};
