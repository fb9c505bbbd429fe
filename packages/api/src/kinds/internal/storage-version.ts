import type { StorageVersion } from '../../generated/types.ts';
import { CLIENT_METADATA, type KindRules } from '../../kind-rules.ts';
import { NONE, shortened, UNSET, withNameAndAge } from '../shared/table.ts';

export const storageVersionRules: KindRules<StorageVersion> = {
  allowsUnconditionalUpdate: false,
  statusIgnores: CLIENT_METADATA,
  printer: withNameAndAge(['Name', 'CommonEncodingVersion', 'StorageVersions', 'Age'], ({ status }) => {
    const servers = (status?.storageVersions ?? []).map((one) => `${one.apiServerID}=${one.encodingVersion}`);
    return [status?.commonEncodingVersion ?? UNSET, shortened(servers, NONE)];
  }),
};
