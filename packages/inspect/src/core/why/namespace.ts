/** Explains why a namespace is stuck in Terminating. */
import type { APIService, CustomResourceDefinition, Namespace } from '@kubelab/api';
import { getCondition, isConditionTrue } from '@kubelab/api/conditions';
import { isTerminating } from '@kubelab/api/pods';
import { admissionStep, gatherRejected, isMissing, type Rejected } from './admission.ts';
import { conversionStep } from './api-extension.ts';
import { advise, change } from './changes.ts';
import { deletionRules, whyAwaited } from './deletion.ts';
import {
  because,
  CHECK_FINALIZER_OWNER,
  CHECK_CONTROLLER,
  type Explanation,
  type Facts,
  healthy,
  nameOf,
  said,
  shellWords,
  through,
  title,
} from './facts.ts';
import { API_SERVICES, DEFINITIONS } from './kinds.ts';
import { type Known, type Lookup, type Rules, subjectOf } from './rules.ts';

function troubleOf(namespace: Namespace, type: string): string | undefined {
  const condition = getCondition(namespace.status?.conditions, type);
  return condition?.status === 'True' ? (condition.message ?? '') : undefined;
}

export const namespaceRules: Rules<
  Namespace,
  Rejected & { definition: string | undefined; hasService: boolean }
> = {
  needsController: true,
  async gather(namespace, look) {
    if (!isTerminating(namespace)) return {};
    const failure = troubleOf(namespace, 'NamespaceDeletionContentFailure');
    if (failure !== undefined)
      return {
        ...(await gatherRejected(failure, look)),
        ...(await look.optional(unconvertible(failure, look))),
      };
    if (troubleOf(namespace, 'NamespaceDeletionDiscoveryFailure') === undefined)
      return { awaited: await leftIn(namespace, look) };
    const down = (await look.list<APIService>(API_SERVICES)).filter(
      (api) => !isConditionTrue(api.status?.conditions, 'Available'),
    );
    return { awaited: await look.firstProblem(down.map((api) => subjectOf(API_SERVICES, api))) };
  },
  explain(facts, awaited) {
    const { object: namespace } = facts;
    if (!isTerminating(namespace))
      return healthy(`${title(facts)} is active.`, 'its phase, but not the objects in it');
    const evidence = (namespace.status?.conditions ?? [])
      .filter(({ status }) => status === 'True')
      .map(({ type, message }) => said(`condition ${type}`, message));
    const stuck = `${title(facts)} is stuck in Terminating because`;
    const failure = troubleOf(namespace, 'NamespaceDeletionContentFailure');
    if (failure?.includes('conversion webhook') === true) {
      const { definition = 'NAME', hasService = true } = facts;
      return because(
        'conversion',
        `${stuck} the conversion webhook of CustomResourceDefinition ${definition} is failing.`,
        evidence,
        conversionStep(definition, hasService),
      );
    }
    if (failure !== undefined) {
      const step = admissionStep(facts, failure);
      return because(
        step === undefined ? 'content' : 'webhook',
        `${stuck} the deletion of its objects is rejected.`,
        evidence,
        step ?? 'Fix the error in the condition.',
      );
    }
    if (troubleOf(namespace, 'NamespaceDeletionDiscoveryFailure') !== undefined) {
      const answer = `${stuck} an API group is not responding.`;
      if (awaited !== undefined) return { ...through(answer, awaited, ...evidence), cause: 'api-group' };
      return because(
        'api-group',
        answer,
        evidence,
        'Fix or delete any APIService that `kubectl get apiservices` shows as not available.',
      );
    }
    const waiting = whyAwaited(facts, awaited, ...evidence);
    if (waiting !== undefined) return waiting;
    if (evidence.length > 0)
      return because('ending', `${title(facts)} is being emptied.`, evidence, CHECK_CONTROLLER);
    return whySpecFinalizer(facts) ?? deletionRules.explain(facts);
  },
};

/** Finds the CRD whose conversion webhook is mentioned in the message. */
async function unconvertible(message: string, look: Lookup) {
  const [, group, kind] = /conversion webhook for ([^/\s]+)\/\S+, Kind=(\w+)/.exec(message) ?? [];
  if (kind === undefined) return undefined;
  const found = (await look.list<CustomResourceDefinition>(DEFINITIONS)).find(
    ({ spec }) => spec.group === group && spec.names.kind === kind,
  );
  const service = found?.spec.conversion?.webhook?.clientConfig?.service;
  return (
    found && {
      definition: nameOf(found),
      hasService: service !== undefined && !(await isMissing(service, look)),
    }
  );
}

/**
 * Returns the facts about one remaining object that blocks the namespace's deletion. Picks a pod if there is
 * one, because the deletion of claims and owners in turn waits for pods.
 */
async function leftIn(namespace: Namespace, look: Lookup): Promise<Facts | undefined> {
  const message = troubleOf(namespace, 'NamespaceContentRemaining') ?? '';
  const words = [...message.matchAll(/(\S+) has \d+ resource instances/g)].map(([, word]) => word);
  const inside = look.in(nameOf(namespace));
  const kinds =
    words.length === 0
      ? []
      : (await look.resources()).filter(({ resource, group }) => words.includes(`${resource}.${group}`));
  for (const kind of kinds.toSorted((a, b) => Number(b.kind === 'Pod') - Number(a.kind === 'Pod'))) {
    const [first] = await inside.list(kind, { limit: '1' });
    if (first !== undefined) return inside.about(kind, nameOf(first));
  }
  return undefined;
}

/**
 * Explains a deletion that is blocked by `spec.finalizers`, which can only be changed through the `finalize`
 * subresource.
 */
function whySpecFinalizer(facts: Known<Namespace>): Explanation | undefined {
  const { metadata, spec } = facts.object;
  const all = spec?.finalizers ?? [];
  const finalizer = all.find((name) => name !== 'kubernetes');
  if (finalizer === undefined) return undefined;
  const body = {
    apiVersion: 'v1',
    kind: 'Namespace',
    metadata: { name: metadata.name, finalizers: metadata.finalizers },
    spec: { finalizers: all.filter((name) => name !== finalizer) },
  };
  const replace = shellWords(
    'kubectl',
    'replace',
    '--raw',
    `/api/v1/namespaces/${metadata.name}/finalize`,
    '-f',
    '-',
  );
  const remove = change('remove-finalizer', `\`${shellWords('echo', JSON.stringify(body))} | ${replace}\``);
  const answer = `${title(facts)} is stuck in Terminating until the finalizer ${finalizer} is removed from its spec.`;
  return because(
    'finalizer',
    answer,
    [`spec.finalizers: ${all.join(', ')}`],
    advise`${CHECK_FINALIZER_OWNER} As a last resort, remove it with ${remove}.`,
  );
}
