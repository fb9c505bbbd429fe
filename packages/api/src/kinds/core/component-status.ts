import type { KubeObject } from '../../meta.ts';
import { columns, type TablePrinter } from '../shared/table.ts';

/** Upstream's ComponentStatus, which is never stored. */
interface ComponentStatus extends KubeObject {
  readonly conditions?: readonly {
    readonly type: string;
    readonly status: string;
    readonly message?: string;
    readonly error?: string;
  }[];
}

export const componentStatusPrinter: TablePrinter<ComponentStatus> = {
  columns: columns('Name', 'Status', 'Message', 'Error'),
  cells: ({ metadata, conditions }) => {
    const health = conditions?.find(({ type }) => type === 'Healthy');
    const word = health === undefined ? 'Unknown' : health.status === 'True' ? 'Healthy' : 'Unhealthy';
    return [metadata.name, word, health?.message ?? '', health?.error ?? ''];
  },
};
