/** Explains why an APIService, a CustomResourceDefinition or an admission webhook does not work. */
import type { APIService, CustomResourceDefinition, ValidatingWebhookConfiguration } from '@kubelab/api';
import { getCondition, isConditionTrue } from '@kubelab/api/conditions';
import { isTerminating } from '@kubelab/api/pods';
import { advise, change, type Steps } from './changes.ts';
import { deletionRules, whyAwaited } from './deletion.ts';
import {
  address,
  because,
  conditionText,
  type Explanation,
  type Facts,
  healthy,
  kubectl,
  patchIn,
  through,
  title,
  unknown,
  waitOr,
} from './facts.ts';
import type { Rules } from './rules.ts';
import { type Backends, gatherBackends } from './service.ts';

const HTTPS = 443;

/**
 * Offers to delete the object if its Service is missing, because it may be left over from an uninstalled
 * server.
 */
function orDelete(facts: Facts, found: Explanation): Explanation {
  if (found.cause !== 'service') return found;
  const remove = change('delete-extension', kubectl(facts, 'delete', address(facts)));
  return {
    ...found,
    ...advise`${found} If its server was uninstalled, delete the ${facts.subject.kind} with ${remove}.`,
  };
}

export const apiServiceRules: Rules<APIService, Backends> = {
  gather: async (api, look) =>
    api.spec?.service && !isConditionTrue(api.status?.conditions, 'Available')
      ? gatherBackends([{ port: HTTPS, ...api.spec.service }], look)
      : {},
  explain(facts, service) {
    const available = getCondition(facts.object.status?.conditions, 'Available');
    if (available?.status === 'True')
      return healthy(`${title(facts)} is available.`, 'its Available condition; no request was sent');
    const { brokenBackend = service } = facts;
    const answer = `${title(facts)} is not available, which also blocks the deletion of namespaces.`;
    const next = "Check the server's log, and that `caBundle` matches its certificate.";
    return orDelete(
      facts,
      brokenBackend === undefined
        ? because('api-group', answer, [conditionText(available)], next)
        : through(answer, brokenBackend, conditionText(available)),
    );
  },
};

export const webhookRules: Rules<ValidatingWebhookConfiguration, Backends> = {
  gather: ({ webhooks = [] }, look) =>
    gatherBackends(
      webhooks.flatMap(({ clientConfig: { service } }) => (service ? { port: HTTPS, ...service } : [])),
      look,
    ),
  explain(facts, service) {
    const { brokenBackend = service } = facts;
    if (brokenBackend !== undefined)
      return orDelete(facts, through(`A webhook of ${title(facts)} cannot be reached.`, brokenBackend));
    return unknown(
      `The webhooks of ${title(facts)} were not called, so it is unknown whether they work.`,
      'the Services that they name, but not NetworkPolicies',
    );
  },
};

/**
 * The suggested next step for a CRD whose conversion webhook fails. A webhook that has a Service should be
 * repaired.
 */
export function conversionStep(name: string, hasService: boolean): Steps {
  if (hasService)
    return advise`Repair the server behind the webhook's Service. Check its pods, its log, and that \`caBundle\` matches its certificate.`;
  const none = { spec: { conversion: { strategy: 'None', webhook: null } } };
  const stop = change('stop-conversion', patchIn(undefined, `crd/${name}`, none));
  return advise`Restore the conversion webhook. If it is gone for good, turn conversion off with ${stop}.`;
}

interface Related extends Backends {
  /** True if `awaited` is a custom resource of this CRD. False if it is the conversion webhook's Service. */
  awaitsObject: boolean;
}

export const definitionRules: Rules<CustomResourceDefinition, Related> = {
  async gather(definition, look) {
    const { group, names, versions, conversion } = definition.spec;
    const service = conversion?.webhook?.clientConfig?.service;
    const backends = await gatherBackends(service ? [{ port: HTTPS, ...service }] : [], look);
    if (!isTerminating(definition)) return backends;
    const version = (
      versions.find(({ served, storage }) => served && storage) ?? versions.find(({ served }) => served)
    )?.name;
    if (backends.brokenBackend !== undefined || backends.awaited !== undefined || version === undefined)
      return backends;
    const kind = { group, version, resource: names.plural, kind: names.kind };
    const [first] = (await look.optional(look.list(kind, { limit: '1' }))) ?? [];
    return {
      awaitsObject: true,
      awaited: await look.in(first?.metadata.namespace).about(kind, first?.metadata.name),
    };
  },
  explain(facts, awaited) {
    const { object: definition } = facts;
    const terminating = getCondition(definition.status?.conditions, 'Terminating');
    const failure = terminating?.reason === 'InstanceDeletionFailed' ? (terminating.message ?? '') : '';
    const backend = facts.brokenBackend ?? (facts.awaitsObject === true ? undefined : awaited);
    if (backend !== undefined || failure.includes('conversion webhook')) {
      const hasService =
        definition.spec.conversion?.webhook?.clientConfig?.service !== undefined &&
        backend?.cause !== 'service';
      const state = isTerminating(definition) ? 'is stuck in Terminating' : 'cannot convert objects';
      const answer = `${title(facts)} ${state} because its conversion webhook is failing.`;
      return because(
        'conversion',
        answer,
        [backend?.answer, conditionText(terminating)],
        conversionStep(facts.subject.name, hasService),
      );
    }
    if (isTerminating(definition))
      return whyAwaited(facts, awaited, conditionText(terminating)) ?? deletionRules.explain(facts);
    const names = getCondition(definition.status?.conditions, 'NamesAccepted');
    if (names?.status === 'False')
      return because(
        'names',
        `${title(facts)} uses a name that another resource of its group has.`,
        [conditionText(names)],
        'Change that name in `spec.names`, or in the other definition. Deleting a definition also deletes all of its objects.',
      );
    const established = getCondition(definition.status?.conditions, 'Established');
    if (established?.status !== 'True')
      return because(
        'condition',
        `${title(facts)} is not established yet.`,
        [conditionText(established)],
        waitOr('fix the error in the condition.'),
      );
    if (!definition.spec.versions.some(({ served }) => served))
      return because(
        'versions',
        `${title(facts)} serves none of its versions.`,
        [],
        'Set `served: true` for a version.',
      );
    const examined = 'its conditions and versions, but not its objects';
    if (definition.spec.conversion?.strategy !== 'Webhook')
      return healthy(`${title(facts)} is established.`, examined);
    return unknown(
      `${title(facts)} is established, but its conversion webhook was not called, so it is unknown whether it works.`,
      examined,
    );
  },
};
