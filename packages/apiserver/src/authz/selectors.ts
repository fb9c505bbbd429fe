/**
 * Converts field and label selectors between the text in a list request and the requirements in an access
 * review.
 */
import type { FieldSelectorAttributes, LabelSelectorAttributes, ResourceAttributes } from '@kubelab/api';
import {
  FieldMatcher,
  type LabelOperator,
  labelSelectorMatcher,
  parseFieldSelector,
  parseLabelSelector,
} from '@kubelab/api';
import { attempt } from '@kubelab/component-base';
import type { AccessRequest } from '../contracts/authorizer.ts';

/**
 * Formats an access review's field selector as text, omitting unsupported requirements. Omitting them is
 * safe: the selector then matches more objects, so the user needs at least the same permissions.
 */
export function fieldSelectorText(selector: FieldSelectorAttributes | undefined): string | undefined {
  if (selector?.rawSelector) return selector.rawSelector;
  const requirements = (selector?.requirements ?? []).flatMap(({ key, operator, values = [] }) => {
    const [value] = values;
    if (value === undefined || values.length > 1 || (operator !== 'In' && operator !== 'NotIn')) return [];
    return [{ field: key, operator: operator === 'In' ? '=' : '!=', value } as const];
  });
  return requirements.length === 0 ? undefined : new FieldMatcher(requirements).toString();
}

export function labelSelectorText(selector: LabelSelectorAttributes | undefined): string | undefined {
  if (selector?.rawSelector) return selector.rawSelector;
  const known = (selector?.requirements ?? []).filter(({ operator }) => LABEL_OPERATORS.has(operator));
  return known.length === 0 ? undefined : labelSelectorMatcher({ matchExpressions: known }).toString();
}

const LABEL_OPERATORS = new Set(['In', 'NotIn', 'Exists', 'DoesNotExist']);
const REVIEW_OPERATORS: Readonly<Partial<Record<LabelOperator, string>>> = {
  '=': 'In',
  '==': 'In',
  in: 'In',
  '!=': 'NotIn',
  notin: 'NotIn',
  exists: 'Exists',
  '!': 'DoesNotExist',
};

/** Converts a request's selectors for an access review, omitting any that cannot be parsed. */
export function selectorAttributes({
  selector,
  labelSelector,
}: AccessRequest): Pick<ResourceAttributes, 'fieldSelector' | 'labelSelector'> {
  const fields = requirementsOf(() =>
    parseFieldSelector(selector ?? '').requirements.map(({ field, operator, value }) => ({
      key: field,
      operator: operator === '=' ? 'In' : 'NotIn',
      values: [value],
    })),
  );
  const labels = requirementsOf(() =>
    parseLabelSelector(labelSelector ?? '').requirements.flatMap(({ key, operator, values }) => {
      const known = REVIEW_OPERATORS[operator];
      if (known === undefined) return [];
      return [{ key, operator: known, ...(values.length > 0 && { values: [...values] }) }];
    }),
  );
  return {
    ...(fields.length > 0 && { fieldSelector: { requirements: fields } }),
    ...(labels.length > 0 && { labelSelector: { requirements: labels } }),
  };
}

/**
 * Returns the requirements that `read` parses from a selector, or an empty list if the selector is invalid.
 * The request's handler rejects an invalid selector later.
 */
function requirementsOf<T>(read: () => T[]): T[] {
  return attempt(read) ?? [];
}
