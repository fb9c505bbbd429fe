import { type FieldError, invalid, semanticEqual, type Service } from '@kubelab/api';
import { type IpFamily, ipFamilyOf } from '@kubelab/component-base/ip';

const HEADLESS = 'None';

/**
 * Fills in a Service's IP families from its spec, its previous version and the cluster's families. The first
 * of `families` is the cluster's default. Returns errors for requests that cannot be met (upstream:
 * `initIPFamilyFields`).
 */
export function settleFamilies(
  service: Service,
  old: Service | undefined,
  families: readonly IpFamily[],
): FieldError[] {
  const { spec } = service;
  if (isPreferenceKept(service, old)) return [];
  // For a headless Service without a selector, any IP family is allowed, because the user chooses the
  // endpoints.
  const isFree = spec.clusterIP === HEADLESS && Object.keys(spec.selector ?? {}).length === 0;
  spec.ipFamilyPolicy ??= old?.spec.ipFamilyPolicy ?? (isFree ? 'RequireDualStack' : 'SingleStack');
  const problems = old === undefined ? [] : settleReduction(service, old);
  const refuse = (field: string, badValue: unknown, detail: string) =>
    problems.push(invalid(field, badValue, detail));
  const refusePolicy = (detail: string) => refuse('spec.ipFamilyPolicy', spec.ipFamilyPolicy, detail);

  if (spec.ipFamilyPolicy === 'SingleStack') {
    const why = "must be 'RequireDualStack' or 'PreferDualStack' when multiple";
    if (spec.clusterIPs?.length === 2) refusePolicy(`${why} cluster IPs are specified`);
    if (spec.ipFamilies?.length === 2) refusePolicy(`${why} IP families are specified`);
  }
  const wanted = (spec.ipFamilies ?? []) as IpFamily[];
  for (const [index, address] of (spec.clusterIPs ?? []).entries()) {
    if (address === HEADLESS || index < wanted.length) continue;
    const family = ipFamilyOf(address);
    if (families.includes(family)) wanted.push(family);
    else refuse(`spec.clusterIPs[${index}]`, spec.clusterIPs, `${family} is not configured on this cluster`);
  }
  if (problems.length > 0) return problems;

  if (!isFree) {
    if (spec.ipFamilyPolicy === 'RequireDualStack' && families.length < 2)
      refusePolicy('this cluster is not configured for dual-stack services');
    for (const [index, family] of wanted.entries())
      if (!families.includes(family))
        refuse(`spec.ipFamilies[${index}]`, family, 'not configured on this cluster');
    if (problems.length > 0) return problems;
  }
  const [first = families[0] ?? 'IPv4'] = wanted;
  const takesBoth = spec.ipFamilyPolicy !== 'SingleStack' && (isFree || families.length === 2);
  const second = wanted[1] ?? (first === 'IPv4' ? 'IPv6' : 'IPv4');
  spec.ipFamilies = takesBoth || wanted.length > 1 ? [first, second] : [first];
  return [];
}

/**
 * Reports whether an update leaves a PreferDualStack Service's type, IPs and families unchanged. If so, the
 * Service keeps its families, even if the cluster's families have changed.
 */
function isPreferenceKept({ spec }: Service, old: Service | undefined): boolean {
  return (
    old !== undefined &&
    old.spec.type === spec.type &&
    spec.ipFamilyPolicy === 'PreferDualStack' &&
    old.spec.ipFamilyPolicy === 'PreferDualStack' &&
    semanticEqual(old.spec.clusterIPs, spec.clusterIPs) &&
    semanticEqual(old.spec.ipFamilies, spec.ipFamilies)
  );
}

/**
 * Releases the secondary IP and family when a Service changes to `SingleStack`. Returns errors if an update
 * removes them without setting `SingleStack`.
 */
function settleReduction({ spec }: Service, { spec: old }: Service): FieldError[] {
  if (spec.ipFamilyPolicy === 'SingleStack') {
    if (semanticEqual(old.clusterIPs, spec.clusterIPs)) spec.clusterIPs = spec.clusterIPs?.slice(0, 1);
    if (semanticEqual(old.ipFamilies, spec.ipFamilies)) spec.ipFamilies = spec.ipFamilies?.slice(0, 1);
    return [];
  }
  const isReduced = (before: readonly string[] = [], after: readonly string[] = []) =>
    before.length === 2 && after.length === 1 && before[0] === after[0];
  const problem = (what: string): FieldError =>
    invalid(
      'spec.ipFamilyPolicy',
      spec.ipFamilyPolicy,
      `must be 'SingleStack' to release the secondary ${what}`,
    );
  return [
    ...(isReduced(old.clusterIPs, spec.clusterIPs) ? [problem('cluster IP')] : []),
    ...(isReduced(old.ipFamilies, spec.ipFamilies) ? [problem('IP family')] : []),
  ];
}
