/** Computes a CustomResourceDefinition's conditions, which also depend on the other CRDs in its group. */
import {
  type CustomResourceDefinition,
  type CustomResourceDefinitionCondition,
  type CustomResourceDefinitionNames,
  fieldErrorsMessage,
  getCondition,
  invalid,
  setCondition,
} from '@kubelab/api';
import { caBundleProblem } from '../outbound/client-config.ts';
import { approvalOf } from './approval.ts';
import { validateStructure } from './validate-structure.ts';

export const CLEANUP_FINALIZER = 'customresourcecleanup.apiextensions.k8s.io';

type Status = NonNullable<CustomResourceDefinition['status']>;
type Condition = Omit<CustomResourceDefinitionCondition, 'lastTransitionTime'>;

export const conditionOf = ({ status }: CustomResourceDefinition, type: string) =>
  getCondition(status?.conditions, type);

export const isEstablished = (crd: CustomResourceDefinition): boolean =>
  conditionOf(crd, 'Established')?.status === 'True';

export function withCondition(status: Status | undefined, condition: Condition, now: string): Status {
  return { ...status, conditions: setCondition(status?.conditions, condition, now) };
}

/**
 * Computes a CRD's status: its accepted names, and whether it is established. If two CRDs want the same name,
 * the one that already has it keeps it. `taken` are the accepted names of the other CRDs in the group.
 */
export function planStatus(
  crd: CustomResourceDefinition,
  taken: readonly CustomResourceDefinitionNames[],
  now: string,
): Status {
  const resources = new Set(
    taken.flatMap((names) => [names.plural, names.singular ?? '', ...(names.shortNames ?? [])]),
  );
  const kinds = new Set(taken.flatMap((names) => [names.kind, names.listKind ?? '']));
  const wanted = crd.spec.names;
  const had = crd.status?.acceptedNames;
  const accepted: CustomResourceDefinitionNames = { ...(had ?? { plural: '', kind: '' }) };
  let conflict: { reason: string; message: string } | undefined;
  const claim = (
    key: 'plural' | 'singular' | 'kind' | 'listKind',
    reason: string,
    used: ReadonlySet<string>,
  ): void => {
    const name = wanted[key] ?? '';
    if (name === (had?.[key] ?? '') || !used.has(name)) accepted[key] = name;
    else conflict = { reason, message: `"${name}" is already in use` };
  };
  claim('plural', 'PluralConflict', resources);
  claim('singular', 'SingularConflict', resources);
  const clash = (wanted.shortNames ?? []).filter(
    (name) => had?.shortNames?.includes(name) !== true && resources.has(name),
  );
  if (clash.length === 0) accepted.shortNames = wanted.shortNames;
  else
    conflict = {
      reason: 'ShortNamesConflict',
      message: clash.map((name) => `"${name}" is already in use`).join(', '),
    };
  claim('kind', 'KindConflict', kinds);
  claim('listKind', 'ListKindConflict', kinds);
  accepted.categories = wanted.categories;

  const names = { type: 'NamesAccepted', reason: 'NoConflicts', message: 'no conflicts found', ...conflict };
  const named = withCondition(
    { ...crd.status, acceptedNames: accepted },
    { ...names, status: conflict === undefined ? 'True' : 'False' },
    now,
  );
  const status = withApproval(withViolations(named, crd, now), crd, now);
  // An established CRD stays served, even if a later change to its names is rejected.
  if (isEstablished(crd)) return status;
  const caBundle = crd.spec.conversion?.webhook?.clientConfig?.caBundle;
  const hasBadBundle = Boolean(caBundle) && caBundleProblem(caBundle ?? '') !== undefined;
  const established = hasBadBundle
    ? { status: 'False', reason: 'InvalidCABundle', message: 'The conversion webhook CABundle is invalid' }
    : conflict === undefined
      ? { status: 'True', reason: 'InitialNamesAccepted', message: 'the initial names have been accepted' }
      : { status: 'False', reason: 'NotAccepted', message: 'not all names are accepted' };
  return withCondition(status, { type: 'Established', ...established }, now);
}

/**
 * Reports a schema that is not structural. Only a CRD that was created through the removed v1beta1 API can
 * have one.
 */
function withViolations(status: Status, { spec }: CustomResourceDefinition, now: string): Status {
  const type = 'NonStructuralSchema';
  const found = spec.versions.flatMap(({ schema }, i) =>
    schema?.openAPIV3Schema === undefined
      ? []
      : validateStructure(schema.openAPIV3Schema, `spec.versions[${i}].schema.openAPIV3Schema`),
  );
  if (spec.preserveUnknownFields === true)
    found.unshift(invalid('spec.preserveUnknownFields', true, 'must be false'));
  if (found.length === 0)
    return { ...status, conditions: status.conditions?.filter((each) => each.type !== type) };
  return withCondition(
    status,
    { type, status: 'True', reason: 'Violations', message: fieldErrorsMessage(found) },
    now,
  );
}

function withApproval(status: Status, crd: CustomResourceDefinition, now: string): Status {
  const approval = approvalOf(crd);
  if (approval === undefined) return status;
  const isApproved = approval.reason === 'ApprovedAnnotation';
  const condition = { type: 'KubernetesAPIApprovalPolicyConformant', status: isApproved ? 'True' : 'False' };
  return withCondition(status, { ...condition, ...approval }, now);
}
