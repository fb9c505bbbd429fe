import { getCondition } from '../../helpers/conditions.ts';
import { invalid, required } from '../../field-errors.ts';
import type { StorageVersionMigration } from '../../generated/types.ts';
import { CLIENT_METADATA, type KindRules } from '../../kind-rules.ts';
import { dns1035LabelErrors } from '../../names.ts';
import { because, dnsSubdomain, type Errors, immutable } from '../shared/checks.ts';
import { validateConditions } from '../shared/conditions.ts';
import { columns } from '../shared/table.ts';

export const storageVersionMigrationRules: KindRules<StorageVersionMigration> = {
  allowsUnconditionalUpdate: false,
  statusIgnores: CLIENT_METADATA,
  validateStatus,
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

function* validateStatus(migration: StorageVersionMigration, old: StorageVersionMigration): Errors {
  const { resourceVersion = '', conditions } = migration.status ?? {};
  const [versionPath, conditionsPath] = ['status.resourceVersion', 'status.conditions'];
  if (!/^([1-9]\d*)?$/.test(resourceVersion))
    yield invalid(versionPath, resourceVersion, `resource version is not well formed: ${resourceVersion}`);
  yield* validateConditions(conditions, conditionsPath);
  if (old.status?.resourceVersion) yield* immutable(versionPath, resourceVersion, old.status.resourceVersion);

  // The result of a migration is final.
  const isTrue = ({ status }: StorageVersionMigration, type: string) =>
    getCondition(status?.conditions, type)?.status === 'True';
  if (isTrue(migration, 'Succeeded') && isTrue(migration, 'Failed'))
    yield invalid(
      conditionsPath,
      conditions,
      'Both success and failed conditions cannot be true at the same time',
    );
  for (const [type, name] of Object.entries({ Succeeded: 'Success', Failed: 'Failed' }))
    if (isTrue(old, type) && !isTrue(migration, type))
      yield invalid(conditionsPath, conditions, `${name} condition cannot be set to false once it is true`);
}

function* validateStorageVersionMigration(
  { spec }: StorageVersionMigration,
  old?: StorageVersionMigration,
): Errors {
  const { group, resource } = spec.resource;
  if (!resource) yield required('spec.resource.resource', 'resource is required to be set');
  else yield* because('spec.resource.resource', resource, dns1035LabelErrors(resource));
  if (group) yield* dnsSubdomain('spec.resource.group', group);
  if (old !== undefined) yield* immutable('spec', spec, old.spec);
}
