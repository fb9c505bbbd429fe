import type { StorageVersion, StorageVersionMigration } from '../generated/types.ts';
import { ageOf } from '../kinds/shared/age.ts';
import { columns, joined, type TablePrinter, UNSET } from '../kinds/shared/table.ts';

const SERVERS_MAX = 3;

export const storageVersionPrinter: TablePrinter<StorageVersion> = {
  columns: columns('Name', 'CommonEncodingVersion', 'StorageVersions', 'Age'),
  cells: ({ metadata, status }, nowMs) => {
    const servers = status?.storageVersions ?? [];
    const few = joined(
      servers
        .slice(0, SERVERS_MAX)
        .map(({ apiServerID, encodingVersion }) => `${apiServerID}=${encodingVersion}`),
    );
    return [
      metadata.name,
      status?.commonEncodingVersion ?? UNSET,
      servers.length > SERVERS_MAX ? `${few} + ${servers.length - SERVERS_MAX} more...` : few,
      ageOf(metadata.creationTimestamp, nowMs),
    ];
  },
};

export const storageVersionMigrationPrinter: TablePrinter<StorageVersionMigration> = {
  columns: columns('Name', 'Resource', 'Status'),
  cells: ({ metadata, spec, status }) => {
    const state = status?.conditions?.findLast(
      (condition) =>
        condition.status === 'True' && ['Running', 'Succeeded', 'Failed'].includes(condition.type),
    );
    const { resource, group } = spec.resource;
    return [metadata.name, group ? `${resource}.${group}` : resource, state?.type ?? 'Unknown'];
  },
};
