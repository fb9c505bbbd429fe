import type { MutatingWebhook, ValidatingWebhook } from '@kubelab/api';
import { errorMessage, oncePer } from '@kubelab/component-base';
import { type Attributes, refused } from '../../contracts/admission.ts';
import type { Authorizer } from '../../contracts/authorizer.ts';
import { viewAs } from '../equivalents.ts';
import { compileAll, environmentOf, conditionsHold, ExpressionInput } from '../expressions.ts';
import { matchedAs, type MatchingDeps, namespaceOf } from '../matching.ts';
import type { AdmissionMetrics } from '../metrics.ts';

export type AnyWebhook = (MutatingWebhook | ValidatingWebhook) &
  Partial<Pick<MutatingWebhook, 'reinvocationPolicy'>>;

export interface Hook {
  readonly configuration: string;
  readonly webhook: AnyWebhook;
}

interface Configuration {
  readonly metadata: { readonly name: string };
  readonly webhooks?: readonly AnyWebhook[] | undefined;
}

/** Returns all webhooks, sorted by configuration name. */
export function hooksOf(configurations: readonly Configuration[]): Hook[] {
  return configurations
    .toSorted((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1))
    .flatMap(({ metadata, webhooks }) =>
      (webhooks ?? []).map((webhook) => ({ configuration: metadata.name, webhook })),
    );
}

const conditionsOf = oncePer((webhook: AnyWebhook) => compileAll(environmentOf({}), webhook.matchConditions));

/**
 * Returns the request, converted to the API version that the webhook's rules match. Returns undefined if the
 * webhook does not apply. If the match conditions cannot be evaluated, throws 403, except with
 * `failurePolicy: Ignore`.
 */
export async function matchingView(
  { webhook }: Hook,
  attributes: Attributes,
  deps: MatchingDeps & {
    readonly authorizer: Authorizer;
    readonly admissionMetrics: AdmissionMetrics;
    readonly type: 'admit' | 'validating';
  },
): Promise<Attributes | undefined> {
  const { rules = [], matchConditions = [] } = webhook;
  const resource = await matchedAs(attributes, { ...webhook, rules }, deps);
  if (resource === undefined) return undefined;
  const view = await viewAs(attributes, resource);
  if (matchConditions.length === 0) return view;
  const input = new ExpressionInput(view, deps.authorizer, await namespaceOf(attributes, deps.lookup));
  try {
    if (await conditionsHold(conditionsOf(webhook), input, input.variables())) return view;
    deps.admissionMetrics.conditions('exclusions', webhook.name, deps.type, attributes);
    return undefined;
  } catch (error) {
    deps.admissionMetrics.conditions('evaluation_errors', webhook.name, deps.type, attributes);
    if (webhook.failurePolicy === 'Ignore') return undefined;
    throw refused(attributes, errorMessage(error));
  }
}
