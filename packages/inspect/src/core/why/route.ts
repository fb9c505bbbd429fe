/** Explains why an HTTPRoute, or another route of the Gateway API, does not forward traffic. */
import { GATEWAY_CONTROLLER } from '@kubelab/api/gateway-rules';
import { hasEnforcerNote } from './cni-plugin.ts';
import {
  because,
  conditionText,
  type Explanation,
  type Finding,
  healthy,
  isProblem,
  through,
  title,
  unknown,
} from './facts.ts';
import { correct } from './gateway.ts';
import { failing, type Reference, type Route } from './gateway-api.ts';
import { checkBackendPolicies } from './network-policy.ts';
import { checkGrants } from './reference-grant.ts';
import { checkParent } from './route-parent.ts';
import type { Rules } from './rules.ts';
import { type Backends, gatherBackends } from './service.ts';

interface Related extends Backends {
  parents: readonly Finding[];
  missingGrant: Explanation | undefined;
  policy: Finding | undefined;
}

type Rule = NonNullable<Route['spec']['rules']>[number];

/** Returns the backends that get a share of the rule's traffic. */
function activeBackends({ backendRefs = [] }: Rule): Reference[] {
  return backendRefs.filter(({ weight }) => weight !== 0);
}

function isService({ group = '', kind = 'Service' }: Reference): boolean {
  return group === '' && kind === 'Service';
}

export const routeRules: Rules<Route, Related> = {
  async gather(route, look) {
    const { parentRefs = [], rules = [] } = route.spec;
    const parents = await Promise.all(parentRefs.map((reference) => checkParent(route, reference, look)));
    const references = rules.flatMap(({ backendRefs = [], filters = [] }) => [
      ...backendRefs,
      ...filters.flatMap(({ requestMirror }) => requestMirror?.backendRef ?? []),
    ]);
    const services = rules
      .flatMap(activeBackends)
      .filter(isService)
      .map(({ namespace = route.metadata.namespace, name, port }) => ({ namespace, name, port }));
    const isOwn = route.status?.parents?.every(({ controllerName }) => controllerName === GATEWAY_CONTROLLER);
    return {
      parents: parents.filter((finding) => finding !== undefined),
      missingGrant: await checkGrants(look.subject, references, 'Service', look),
      policy: await look.optional(checkBackendPolicies(services, isOwn === true, look)),
      ...(await gatherBackends(services, look)),
    };
  },
  explain(facts, service) {
    const { object: route, parents = [], missingGrant, brokenBackend = service, policy } = facts;
    const { parentRefs = [], rules = [] } = route.spec;
    if (parentRefs.length === 0)
      return because(
        'parent',
        `${title(facts)} has no \`parentRefs\`, so no Gateway serves it.`,
        [],
        'Add a Gateway to `spec.parentRefs`.',
      );
    const problem = parents.find(isProblem) ?? missingGrant;
    if (problem !== undefined) return problem;
    const unreachable = brokenBackend ?? (isProblem(policy) ? policy : undefined);
    if (unreachable !== undefined) return through(`${title(facts)} cannot reach a backend.`, unreachable);
    const bad = route.status?.parents
      ?.map((one) => failing(one, 'ResolvedRefs', 'PartiallyInvalid'))
      .find(Boolean);
    if (bad !== undefined)
      return because(
        'condition',
        `${title(facts)} reports ${bad.type}=${bad.status}.`,
        [conditionText(bad)],
        correct(facts.subject, route),
      );
    const empty = rules.findIndex(
      (rule) =>
        activeBackends(rule).length === 0 &&
        !rule.filters?.some(({ type }) => type === 'RequestRedirect' || type === 'ExtensionRef'),
    );
    if (empty >= 0)
      return because(
        'backend',
        `Rule ${empty + 1} of ${title(facts)} has no backend with a weight above 0, so its requests fail.`,
        [],
        'Add a Service to its `backendRefs`, or raise a `weight`.',
      );
    const examined =
      'its Gateways and their listeners, ReferenceGrants, and its backend Services and their NetworkPolicies; no request was sent';
    if (hasEnforcerNote(policy)) return unknown(policy.summary, examined);
    if (policy !== undefined)
      return unknown(
        `${title(facts)} has a backend whose NetworkPolicies admit only some clients. Check that its Gateway is among them.`,
        examined,
      );
    if (!rules.flatMap(activeBackends).every(isService))
      return unknown(
        `${title(facts)} has a backend that is not a Service, which was not examined.`,
        examined,
      );
    return (
      parents[0] ??
      healthy(`${title(facts)} is healthy: it is attached, and its backends are ready.`, examined)
    );
  },
};
