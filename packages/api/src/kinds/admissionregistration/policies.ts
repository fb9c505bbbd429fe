import type {
  MutatingAdmissionPolicyBinding,
  ParamRef,
  ValidatingAdmissionPolicy,
  ValidatingAdmissionPolicyBinding,
} from '../../generated/types.ts';
import { formatLabelSelector } from '../../selectors/labels.ts';
import { ageOf } from '../shared/age.ts';
import { columns, type TablePrinter, UNSET } from '../shared/table.ts';

export function defaultPolicy(policy: ValidatingAdmissionPolicy): void {
  policy.spec ??= {};
  policy.spec.failurePolicy ??= 'Fail';
  defaultMatch(policy.spec.matchConstraints);
}

export function defaultPolicyBinding(binding: ValidatingAdmissionPolicyBinding): void {
  defaultMatch(binding.spec?.matchResources);
}

interface Match {
  matchPolicy?: string | undefined;
  namespaceSelector?: object | undefined;
  objectSelector?: object | undefined;
  resourceRules?: { scope?: string | undefined }[] | undefined;
  excludeResourceRules?: { scope?: string | undefined }[] | undefined;
}

function defaultMatch(match: Match | undefined): void {
  if (match === undefined) return;
  match.matchPolicy ??= 'Equivalent';
  match.namespaceSelector ??= {};
  match.objectSelector ??= {};
  for (const rule of [...(match.resourceRules ?? []), ...(match.excludeResourceRules ?? [])])
    rule.scope ??= '*';
}

export const admissionPolicyBindingPrinter: TablePrinter<
  ValidatingAdmissionPolicyBinding | MutatingAdmissionPolicyBinding
> = {
  columns: columns('Name', 'PolicyName', 'ParamRef', 'Age'),
  cells: ({ metadata, spec }, nowMs) => {
    const ref = spec?.paramRef;
    return [metadata.name, spec?.policyName ?? '', paramText(ref), ageOf(metadata.creationTimestamp, nowMs)];
  },
};

// `ns/limits`, `*/limits` if the namespace is that of the judged object, or the selector.
function paramText(ref: ParamRef | undefined): string {
  if (ref?.name) return `${ref.namespace || '*'}/${ref.name}`;
  return ref?.selector === undefined ? UNSET : formatLabelSelector(ref.selector);
}
