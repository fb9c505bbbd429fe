import type { StorageVersion } from '../../generated/types.ts';
import type { KindRules } from '../../kind-rules.ts';
import { joined, UNSET, withNameAndAge } from '../shared/table.ts';

const SERVERS_MAX = 3;

export const storageVersionRules: KindRules<StorageVersion> = {
  printer: withNameAndAge(['Name', 'CommonEncodingVersion', 'StorageVersions', 'Age'], ({ status }) => {
    const servers = status?.storageVersions ?? [];
    const few = joined(
      servers
        .slice(0, SERVERS_MAX)
        .map(({ apiServerID, encodingVersion }) => `${apiServerID}=${encodingVersion}`),
    );
    return [
      status?.commonEncodingVersion ?? UNSET,
      servers.length > SERVERS_MAX ? `${few} + ${servers.length - SERVERS_MAX} more...` : few,
    ];
  }),
};
