import { compareQuantities, isQuantity } from '@kubelab/api/quantity';

/** Reports whether two spellings of a setting mean the same, such as `4Gi` and `4096Mi`. Pure. */
export function isSameValue(wanted: unknown, kept: unknown): boolean {
  if (isQuantity(wanted) && isQuantity(kept)) return compareQuantities(wanted, kept) === 0;
  return String(wanted).replaceAll(' ', '') === String(kept).replaceAll(' ', '');
}
