/** Explains why the API server rejects a controller's requests, based on its error message. */
import type { ValidatingWebhookConfiguration } from '@kubelab/api';
import { because, type Explanation, type Facts, kubectl, kubectlIn } from './facts.ts';
import { QUOTAS, WEBHOOK_CONFIGURATIONS } from './kinds.ts';
import type { Lookup } from './rules.ts';

export interface Rejected {
  /** The configuration of the webhook mentioned in the error message, as `resource/name`. */
  webhookConfiguration: string | undefined;
}

const WEBHOOK = /(failed calling|admission) webhook "([^"]+)"/;

export async function gatherRejected(message: string | undefined, look: Lookup): Promise<Rejected> {
  const name = WEBHOOK.exec(message ?? '')?.[2];
  for (const kind of name === undefined ? [] : WEBHOOK_CONFIGURATIONS) {
    const all = await look.optional(look.cluster.list<ValidatingWebhookConfiguration>(kind));
    const found = all?.find(({ webhooks }) => webhooks?.some((webhook) => webhook.name === name));
    if (found !== undefined) return { webhookConfiguration: `${kind.resource}/${found.metadata.name}` };
  }
  return { webhookConfiguration: undefined };
}

/** Returns advice about the webhook or policy that the error message mentions, if any. */
export function admissionStep(
  { webhookConfiguration }: Partial<Rejected>,
  message: string,
): string | undefined {
  const [, how, webhook] = WEBHOOK.exec(message) ?? [];
  const remove =
    webhookConfiguration === undefined ? '' : ` with ${kubectlIn(undefined, 'delete', webhookConfiguration)}`;
  if (how === 'admission')
    return `Meet the requirement of webhook ${webhook}, or delete its configuration${remove}.`;
  if (webhook !== undefined)
    return `Restore the server behind webhook ${webhook}, or delete its configuration${remove}.`;
  const [, policy, binding] =
    /ValidatingAdmissionPolicy '([^']+)' with binding '([^']+)'/.exec(message) ?? [];
  if (binding === undefined) return undefined;
  const unbind = kubectlIn(undefined, 'delete', 'validatingadmissionpolicybinding', binding);
  return `Meet the requirement of policy ${policy}, or delete its binding with ${unbind}.`;
}

/** Explains why the API server rejects a controller's requests. `what` names the objects that cannot be created, such as `pods`. */
export function whyRejected(
  facts: Facts & Partial<Rejected>,
  what: string,
  message: string,
  ...evidence: (string | undefined)[]
): Explanation {
  const { kind, name } = facts.subject;
  const next = `${admissionStep(facts, message) ?? creationStep(facts, message)} The controller retries after a delay.`;
  const found = because('refused', `The API server rejects the ${what} of ${kind} ${name}.`, evidence, next);
  const quota = /exceeded quota: ([^,\s]+)/.exec(message)?.[1];
  if (quota !== undefined)
    return { ...found, culprit: { ...QUOTAS, namespace: facts.subject.namespace, name: quota } };
  const [resource, configuration = ''] = facts.webhookConfiguration?.split('/') ?? [];
  const broken = WEBHOOK_CONFIGURATIONS.find(
    (each) => each.resource === resource && message.includes('failed calling'),
  );
  return { ...found, culprit: broken && { ...broken, namespace: undefined, name: configuration } };
}

function creationStep(facts: Facts, message: string): string {
  const named = (pattern: RegExp) => pattern.exec(message)?.[1];
  const account = named(/serviceaccount "([^"]+)" not found/);
  if (account !== undefined)
    return `Create the service account with ${kubectl(facts, 'create', 'serviceaccount', account)}, or correct \`serviceAccountName\`.`;
  const quota = named(/exceeded quota: ([^,\s]+)/);
  if (quota !== undefined)
    return `Raise the quota with ${kubectl(facts, 'edit', 'resourcequota', quota)}, or use less of it.`;
  if (message.includes('failed quota'))
    return 'Add the `resources` that the message lists to the pod template.';
  const priority = named(/no PriorityClass with name (\S+) was found/);
  if (priority !== undefined) {
    const create = kubectlIn(undefined, 'create', 'priorityclass', priority, '--value=1000');
    return `Create the class, for example with ${create}, or correct \`priorityClassName\`.`;
  }
  if (message.includes('violates PodSecurity')) {
    const relax = kubectlIn(
      undefined,
      'label',
      'namespace',
      facts.subject.namespace ?? '',
      'pod-security.kubernetes.io/enforce-',
    );
    return `Change the pod template as the message says, or stop enforcing the standard with ${relax}.`;
  }
  if (/(maximum|minimum) \S+ usage per|limit to request ratio/.test(message))
    return `Keep the template's \`resources\` within the limits that ${kubectl(facts, 'describe', 'limitrange')} shows.`;
  return 'Fix the error in the message, in the template or in the object that it names.';
}
