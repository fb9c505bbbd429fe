import type { ResourceSlice } from '../../../generated/types.ts';
import type { FieldRules } from '../../../kind-rules.ts';

export const resourceSliceFields: FieldRules<ResourceSlice> = {
  'spec.nodeName': (slice) => slice.spec.nodeName,
  'spec.driver': (slice) => slice.spec.driver,
  'spec.pool.name': (slice) => slice.spec.pool.name,
};
