/** Tables for admission webhooks, admission policies and flow control. */
import type {
  FlowSchema,
  MutatingAdmissionPolicy,
  MutatingAdmissionPolicyBinding,
  MutatingWebhookConfiguration,
  ParamRef,
  PriorityLevelConfiguration,
  ValidatingAdmissionPolicy,
  ValidatingAdmissionPolicyBinding,
  ValidatingWebhookConfiguration,
} from '../generated/types.ts';
import { getCondition } from '../helpers/conditions.ts';
import { ageOf } from '../kinds/shared/age.ts';
import { columns, NONE, type TablePrinter, UNSET } from '../kinds/shared/table.ts';
import { formatLabelSelector } from '../selectors/labels.ts';

export const webhooksPrinter: TablePrinter<MutatingWebhookConfiguration | ValidatingWebhookConfiguration> = {
  columns: columns('Name', 'Webhooks:integer', 'Age'),
  cells: ({ metadata, webhooks }, nowMs) => [
    metadata.name,
    (webhooks ?? []).length,
    ageOf(metadata.creationTimestamp, nowMs),
  ],
};

export const admissionPolicyPrinter: TablePrinter<ValidatingAdmissionPolicy> = {
  columns: columns('Name', 'Validations:integer', 'ParamKind', 'Age'),
  cells: ({ metadata, spec }, nowMs) => {
    const kind = spec?.paramKind;
    return [
      metadata.name,
      (spec?.validations ?? []).length,
      kind === undefined ? UNSET : `${kind.apiVersion}/${kind.kind}`,
      ageOf(metadata.creationTimestamp, nowMs),
    ];
  },
};

export const mutatingPolicyPrinter: TablePrinter<MutatingAdmissionPolicy> = {
  columns: columns('Name', 'Mutations:integer', 'ParamKind', 'Age'),
  cells: ({ metadata, spec }, nowMs) => {
    const kind = spec?.paramKind;
    return [
      metadata.name,
      (spec?.mutations ?? []).length,
      kind === undefined ? UNSET : `${kind.apiVersion}/${kind.kind}`,
      ageOf(metadata.creationTimestamp, nowMs),
    ];
  },
};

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

export const flowSchemaPrinter: TablePrinter<FlowSchema> = {
  // As in upstream, the schema that is tried first comes first.
  order: (a, b) => (a.spec?.matchingPrecedence ?? 0) - (b.spec?.matchingPrecedence ?? 0),
  columns: columns('Name', 'PriorityLevel', 'MatchingPrecedence', 'DistinguisherMethod', 'Age', 'MissingPL'),
  cells: ({ metadata, spec, status }, nowMs) => {
    const dangling = getCondition(
      (status?.conditions ?? []).map((c) => ({ type: c.type ?? '', status: c.status ?? '' })),
      'Dangling',
    );
    return [
      metadata.name,
      spec?.priorityLevelConfiguration?.name ?? '',
      spec?.matchingPrecedence ?? 0,
      spec?.distinguisherMethod?.type ?? NONE,
      ageOf(metadata.creationTimestamp, nowMs),
      dangling?.status ?? '?',
    ];
  },
};

export const priorityLevelPrinter: TablePrinter<PriorityLevelConfiguration> = {
  columns: columns(
    'Name',
    'Type',
    'NominalConcurrencyShares',
    'Queues',
    'HandSize',
    'QueueLengthLimit',
    'Age',
  ),
  cells: ({ metadata, spec }, nowMs) => {
    const queuing = spec?.limited?.limitResponse?.queuing;
    return [
      metadata.name,
      spec?.type ?? '',
      spec?.limited?.nominalConcurrencyShares ?? NONE,
      queuing?.queues ?? NONE,
      queuing?.handSize ?? NONE,
      queuing?.queueLengthLimit ?? NONE,
      ageOf(metadata.creationTimestamp, nowMs),
    ];
  },
};
