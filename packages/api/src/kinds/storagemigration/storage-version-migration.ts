import { required } from '../../field-errors.ts';
import type { StorageVersionMigration } from '../../generated/types.ts';
import { CLIENT_METADATA, type KindRules } from '../../kind-rules.ts';
import { dns1035LabelErrors } from '../../names.ts';
import { because, dnsSubdomain, type Errors, immutable } from '../shared/checks.ts';
import { validateConditions } from '../shared/conditions.ts';
import { columns } from '../shared/table.ts';

export const storageVersionMigrationRules: KindRules<StorageVersionMigration> = {
  allowsUnconditionalUpdate: false,
  statusIgnores: CLIENT_METADATA,
  validateStatus: ({ status }) => validateConditions(status?.conditions, 'status.conditions'),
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
  if (old !== undefined) return yield* immutable('spec', spec, old.spec);
  const { group, resource } = spec.resource;
  if (!resource) yield required('spec.resource.resource', 'resource is required to be set');
  else yield* because('spec.resource.resource', resource, dns1035LabelErrors(resource));
  if (group) yield* dnsSubdomain('spec.resource.group', group);
}
