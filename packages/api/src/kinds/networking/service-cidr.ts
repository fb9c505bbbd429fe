import { ipFamilyOf } from '@kubelab/component-base/ip';
import { invalid, required } from '../../field-errors.ts';
import type { ServiceCIDR } from '../../generated/types.ts';
import { CLIENT_METADATA, type KindRules } from '../../kind-rules.ts';
import { canonicalCidr } from '../shared/addresses.ts';
import type { Errors } from '../shared/checks.ts';
import { withNameAndAge } from '../shared/table.ts';

const IMMUTABLE = 'field is immutable';

/** Cluster IPs are allocated from the ranges that ServiceCIDRs define. */
export const serviceCidrRules: KindRules<ServiceCIDR> = {
  statusIgnores: CLIENT_METADATA,
  validate: validateServiceCidr,
  printer: withNameAndAge(['Name', 'CIDRs', 'Age'], ({ spec }) => [(spec?.cidrs ?? []).join(',')]),
};

function* validateServiceCidr({ spec }: ServiceCIDR, old?: ServiceCIDR): Errors {
  const cidrs = spec?.cidrs ?? [];
  if (old === undefined) {
    yield* validateCidrs(cidrs);
    return;
  }
  const before = old.spec?.cidrs ?? [];
  const addsFamily = before.length === 1 && cidrs.length === 2;
  if (cidrs.length !== before.length && !addsFamily) {
    yield invalid('spec.cidrs', cidrs, IMMUTABLE);
    return;
  }
  for (const [index, range] of before.entries())
    if (cidrs[index] !== range) yield invalid(`spec.cidrs[${index}]`, cidrs[index], IMMUTABLE);
  if (addsFamily) yield* validateCidrs(cidrs);
}

function* validateCidrs(cidrs: readonly string[]): Errors {
  if (cidrs.length === 0) yield required('spec.cidrs', 'at least one CIDR required');
  if (cidrs.length > 2) {
    yield invalid('spec.cidrs', { cidrs }, 'may only hold up to 2 values');
    return;
  }
  const found = cidrs.flatMap((range, index) => [...canonicalCidr(`spec.cidrs[${index}]`, range)]);
  yield* found;
  const [first, second] = cidrs;
  if (found.length > 0 || first === undefined || second === undefined) return;
  if (ipFamilyOf(first) === ipFamilyOf(second)) {
    const why = 'may specify no more than one IP for each IP family, i.e 192.168.0.0/24 and 2001:db8::/64';
    yield invalid('spec.cidrs', cidrs, why);
  }
}
