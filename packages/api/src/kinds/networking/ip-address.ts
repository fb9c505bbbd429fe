import { required } from '../../field-errors.ts';
import type { IPAddress } from '../../generated/types.ts';
import type { KindRules } from '../../kind-rules.ts';
import { pathSegmentErrors } from '../../names.ts';
import { canonicalIp } from '../shared/addresses.ts';
import { because, dnsSubdomain, type Errors, unchanged } from '../shared/checks.ts';
import { NONE, withNameAndAge } from '../shared/table.ts';

/** An IPAddress records that a cluster IP is allocated. */
export const ipAddressRules: KindRules<IPAddress> = {
  nameErrors: pathSegmentErrors,
  validate: validateIpAddress,
  printer: withNameAndAge(['Name', 'ParentRef', 'Age'], ({ spec }) => {
    const parent = spec?.parentRef;
    const words = [parent?.resource, parent?.group].filter(Boolean).join('.');
    const path = [words, parent?.namespace, parent?.name].filter(Boolean).join('/');
    return [path || NONE];
  }),
};

function* validateIpAddress({ metadata, spec }: IPAddress, old?: IPAddress): Errors {
  const parent = spec?.parentRef;
  if (old !== undefined) {
    yield* unchanged('spec.parentRef', parent, old.spec?.parentRef);
    return;
  }
  yield* canonicalIp('metadata.name', metadata.name);
  if (parent === undefined) {
    yield required('spec.parentRef');
    return;
  }
  if (parent.group) yield* dnsSubdomain('spec.parentRef.group', parent.group);
  for (const field of ['resource', 'name', 'namespace'] as const) {
    const value = parent[field];
    if (value) yield* because(`spec.parentRef.${field}`, value, pathSegmentErrors(value));
    else if (field !== 'namespace') yield required(`spec.parentRef.${field}`);
  }
}
