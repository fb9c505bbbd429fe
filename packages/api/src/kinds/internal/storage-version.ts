import type { StorageVersion } from '../../generated/types.ts';
import type { KindRules } from '../../kind-rules.ts';
import { ageOf } from '../shared/age.ts';
import { columns, joined, UNSET } from '../shared/table.ts';

const SERVERS_MAX = 3;

export const storageVersionRules: KindRules<StorageVersion> = {
  printer: {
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
  },
};
