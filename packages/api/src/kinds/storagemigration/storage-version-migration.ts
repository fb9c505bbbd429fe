import { required } from '../../field-errors.ts';
import type { StorageVersionMigration } from '../../generated/types.ts';
import type { KindRules } from '../../kind-rules.ts';
import { type Errors, immutable } from '../shared/checks.ts';
import { columns } from '../shared/table.ts';

export const storageVersionMigrationRules: KindRules<StorageVersionMigration> = {
  validate: validateStorageVersionMigration,
  printer: {
    columns: columns('Name', 'Resource', 'Status'),
    cells: ({ metadata, spec, status }) => {
      const state = status?.conditions?.findLast(
        (condition) =>
          condition.status === 'True' && ['Running', 'Succeeded', 'Failed'].includes(condition.type),
      );
      const { resource, group } = spec.resource;
      return [metadata.name, group ? `${resource}.${group}` : resource, state?.type ?? 'Unknown'];
    },
  },
};

function* validateStorageVersionMigration(
  { spec }: StorageVersionMigration,
  old?: StorageVersionMigration,
): Errors {
  if (!spec.resource?.resource) yield required('spec.resource.resource', 'resource is required');
  if (old === undefined) return;
  yield* immutable('group', spec.resource.group, old.spec.resource.group);
  yield* immutable('resource', spec.resource.resource, old.spec.resource.resource);
}
