import type { KubeObject, MutatingWebhook, ResourceType, ValidatingWebhook } from '@kubelab/api';
import { errorMessage, oncePer } from '@kubelab/component-base';
import type { FeatureGates } from '@kubelab/component-base/feature-gates';
import { type Attributes, refused } from '../../contracts/admission.ts';
import type { Authorizer } from '../../contracts/authorizer.ts';
import { viewAs } from '../equivalents.ts';
import { compileAll, environmentOf, conditionsHold, ExpressionInput } from '../expressions.ts';
import { byName, isExempt, isReview, matchedAs, type MatchingDeps, namespaceOf } from '../matching.ts';
import type { AdmissionMetrics } from '../metrics.ts';

export type AnyWebhook = (MutatingWebhook | ValidatingWebhook) &
  Partial<Pick<MutatingWebhook, 'reinvocationPolicy'>>;

export interface Hook {
  readonly configuration: string;
  readonly webhook: AnyWebhook;
}

interface Configuration extends KubeObject {
  readonly webhooks?: readonly AnyWebhook[] | undefined;
}

/**
 * Returns the webhooks that may apply to a request, sorted by configuration name. By default, those from
 * files come first.
 */
export function hooksFor<T extends Configuration>(
  attributes: Attributes,
  type: ResourceType<T>,
  { lookup, manifests, features }: MatchingDeps & { readonly features: FeatureGates },
  staticOrder?: string,
): Hook[] {
  if (isReview(attributes) && features.enabled('ExcludeAdmissionWebhookVirtualResources')) return [];

  const ofFiles = manifests.list(type).toSorted(byName);
  const ofApi = isExempt(attributes) ? [] : lookup.list(type).toSorted(byName);
  const all = staticOrder === 'StaticLast' ? [...ofApi, ...ofFiles] : [...ofFiles, ...ofApi];
  if (staticOrder === 'ByName') all.sort(byName);
  return all.flatMap(({ metadata, webhooks = [] }) =>
    webhooks.map((webhook) => ({ configuration: metadata.name, webhook })),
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
