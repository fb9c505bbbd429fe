import type { PersistentVolumeClaim } from '../../../generated/types.ts';
import type { DeepReadonly } from '../../../helpers/deep-readonly.ts';
import { storageClassOf } from '../../../helpers/storage-class.ts';
import type { QuotaRules } from '../../../kind-rules.ts';
import { maxOfLists, type MutableResourceList } from '../../../quota/resource-list.ts';
import { matchesName } from '../../shared/quota.ts';

const CLASS_MARK = '.storageclass.storage.k8s.io/';

export const persistentVolumeClaimQuota: QuotaRules<PersistentVolumeClaim> = {
  hasPlainName: true,
  growsThrough: '',
  usage: claimUsage,
  concerns: (name) => name === 'requests.storage' || name.includes(CLASS_MARK),
  isInScope: (claim, { scopeName, operator, values }) =>
    scopeName === 'VolumeAttributesClass' &&
    classesOf(claim).some((name) => matchesName(name, operator, values)),
};

/**
 * Returns the VolumeAttributesClasses whose quotas a claim counts against. While its volume is being
 * modified, these include both the old and the new class.
 */
function classesOf({ spec, status }: DeepReadonly<PersistentVolumeClaim>): (string | undefined)[] {
  const names = [
    spec?.volumeAttributesClassName,
    status?.currentVolumeAttributesClassName,
    status?.modifyVolumeStatus?.targetVolumeAttributesClassName,
  ].filter(Boolean);
  return names.length === 0 ? [undefined] : names;
}

function claimUsage({ spec, status, metadata }: DeepReadonly<PersistentVolumeClaim>): MutableResourceList {
  const { storage } = maxOfLists(spec?.resources?.requests, status?.allocatedResources);
  const usage: MutableResourceList = {};
  if (storage !== undefined) usage['requests.storage'] = String(storage);
  const storageClass = storageClassOf({ metadata, spec });
  if (storageClass === '') return usage;
  usage[`${storageClass}${CLASS_MARK}persistentvolumeclaims`] = '1';
  if (storage !== undefined) usage[`${storageClass}${CLASS_MARK}requests.storage`] = String(storage);
  return usage;
}
