import type { LimitRange } from '../generated/types.ts';
import { canonicalizeResources } from '../kinds/shared/resources.ts';

/** For containers: the default is the maximum if there is none, and the default request is the default or else the minimum. */
export function defaultLimitRange(range: LimitRange): void {
  for (const item of range.spec?.limits ?? []) {
    if (item.type === 'Container') {
      item.default = { ...item.max, ...item.default };
      item.defaultRequest = { ...item.min, ...item.default, ...item.defaultRequest };
    }
    for (const list of [item.max, item.min, item.default, item.defaultRequest, item.maxLimitRequestRatio]) {
      canonicalizeResources(list);
    }
  }
}
