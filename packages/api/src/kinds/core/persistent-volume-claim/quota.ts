import type { PersistentVolumeClaim } from '../../../generated/types.ts';
import type { DeepReadonly } from '../../../helpers/deep-readonly.ts';
import type { QuotaRules } from '../../../kind-rules.ts';
import type { MutableResourceList } from '../../../quota/resource-list.ts';
import { matchesName } from '../../shared/quota.ts';

const CLASS_MARK = '.storageclass.storage.k8s.io/';

export const persistentVolumeClaimQuota: QuotaRules<PersistentVolumeClaim> = {
  hasPlainName: true,
  growsThrough: '',
  usage: claimUsage,
  concerns: (name) => name === 'requests.storage' || name.includes(CLASS_MARK),
  isInScope: ({ spec }, { scopeName, operator, values }) =>
    scopeName === 'VolumeAttributesClass' && matchesName(spec?.volumeAttributesClassName, operator, values),
};

function claimUsage({ spec, metadata }: DeepReadonly<PersistentVolumeClaim>): MutableResourceList {
  const storage = spec?.resources?.requests?.['storage'];
  const usage: MutableResourceList = {};
  if (storage !== undefined) usage['requests.storage'] = String(storage);
  const storageClass =
    metadata.annotations?.['volume.beta.kubernetes.io/storage-class'] ?? spec?.storageClassName ?? '';
  if (storageClass === '') return usage;
  usage[`${storageClass}${CLASS_MARK}persistentvolumeclaims`] = '1';
  if (storage !== undefined) usage[`${storageClass}${CLASS_MARK}requests.storage`] = String(storage);
  return usage;
}
