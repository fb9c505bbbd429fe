import { claimNamesOf } from '@kubelab/api';
import { type FilterPlugin, unresolvable } from '../core/framework.ts';
import { usesClaim } from './volume-binding.ts';

const TOPOLOGY = ['topology.kubernetes.io/zone', 'topology.kubernetes.io/region'];
/** The deprecated label names, which volumes may still have. */
const FORMER: Readonly<Record<string, string>> = {
  'topology.kubernetes.io/zone': 'failure-domain.beta.kubernetes.io/zone',
  'topology.kubernetes.io/region': 'failure-domain.beta.kubernetes.io/region',
};
/** Separates the zones in the label of a multi-zone volume. */
const SEPARATOR = '__';

/** Rejects nodes outside the zones of the pod's volumes. */
export const volumeZone: FilterPlugin = {
  name: 'VolumeZone',
  wakesOn: ['NodeAdd', 'NodeLabel', 'Volume'],
  hints: { claim: usesClaim },
  isPreparedOnce: true,
  filter({ pod }, { objects }) {
    const wanted = claimNamesOf(pod).flatMap((name) => {
      const claim = objects.volumeClaim(pod.metadata.namespace ?? '', name);
      const labels = objects.volume(claim?.spec?.volumeName ?? '')?.metadata.labels ?? {};
      return TOPOLOGY.flatMap((key) => {
        const values = (labels[key] ?? labels[FORMER[key] ?? ''])?.split(SEPARATOR);
        return values === undefined ? [] : [{ key, values }];
      });
    });
    if (wanted.length === 0) return undefined;
    return ({ labels }) => {
      // Accept nodes without topology labels, because a cluster without zones does not set them.
      const hasTopology = TOPOLOGY.some((key) => labels[key] !== undefined);
      return !hasTopology || wanted.every(({ key, values }) => values.includes(labels[key] ?? ''))
        ? undefined
        : unresolvable('node(s) had no available volume zone');
    };
  },
};
