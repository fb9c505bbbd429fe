import type { ComponentStatus } from '../../generated/types.ts';
import type { KindRules } from '../../kind-rules.ts';
import { columns } from '../shared/table.ts';

/** ComponentStatuses are never stored. The API server probes the components on each request. */
export const componentStatusRules: KindRules<ComponentStatus> = {
  printer: {
    columns: columns('Name', 'Status', 'Message', 'Error'),
    cells: ({ metadata, conditions }) => {
      const health = conditions?.find(({ type }) => type === 'Healthy');
      const word = health === undefined ? 'Unknown' : health.status === 'True' ? 'Healthy' : 'Unhealthy';
      return [metadata.name, word, health?.message ?? '', health?.error ?? ''];
    },
  },
};
