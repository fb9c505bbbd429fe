import { type AdmissionPlugin, refused, writtenPod } from './plugin.ts';

const HOSTNAME = 'kubernetes.io/hostname';

/** A pod may exclude others from its own node, but not from a whole zone. */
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
