/** Explains why the API server rejects a controller's requests, based on its error message. */
import type { ValidatingWebhookConfiguration } from '@kubelab/api';
import { advise, change, type Steps } from './changes.ts';
import { because, type Explanation, type Facts, kubectl, kubectlIn } from './facts.ts';
import { ACCOUNTS, PRIORITY_CLASSES, QUOTAS, SERVICES, WEBHOOK_CONFIGURATIONS } from './kinds.ts';
import type { Backend, Lookup } from './rules.ts';

export interface Rejected {
  /** The configuration of the webhook mentioned in the error message, as `resource/name`. */
  webhookConfiguration: string | undefined;
  /** True if that webhook's Service does not exist, as after an incomplete uninstallation. */
  isLeftOver: boolean;
  /** An existing object whose name resembles that of the missing ServiceAccount or PriorityClass. */
  similar: string | undefined;
}

const WEBHOOK = /(failed calling|admission) webhook "([^"]+)"/;
const NO_ACCOUNT = /serviceaccount "([^"]+)" not found/;
const NO_PRIORITY = /no PriorityClass with name (\S+) was found/;

export async function gatherRejected(message: string | undefined, look: Lookup): Promise<Partial<Rejected>> {
  const name = WEBHOOK.exec(message ?? '')?.[2];
  for (const kind of name === undefined ? [] : WEBHOOK_CONFIGURATIONS) {
    for (const each of (await look.optional(look.cluster.list<ValidatingWebhookConfiguration>(kind))) ?? []) {
      const webhook = each.webhooks?.find((one) => one.name === name);
      if (webhook === undefined) continue;
      const isLeftOver = await look.optional(isMissing(webhook.clientConfig.service, look));
      return {
        webhookConfiguration: `${kind.resource}/${each.metadata.name}`,
        isLeftOver: isLeftOver === true,
      };
    }
  }
  return {
    similar:
      (await look.similar(ACCOUNTS, NO_ACCOUNT.exec(message ?? '')?.[1])) ??
      (await look.cluster.similar(PRIORITY_CLASSES, NO_PRIORITY.exec(message ?? '')?.[1])),
  };
}

/** Whether a webhook names a Service that does not exist. */
export async function isMissing(service: Backend | undefined, look: Lookup): Promise<boolean> {
  return (
    service !== undefined &&
    (await look.in(service.namespace).get(SERVICES, service.name ?? '')) === undefined
  );
}

/** Returns advice about the webhook or policy that the error message mentions, if any. */
export function admissionStep(
  { webhookConfiguration, isLeftOver }: Partial<Rejected>,
  message: string,
): Steps | undefined {
  const [, how, webhook] = WEBHOOK.exec(message) ?? [];
  if (how === 'admission') return advise`Meet the requirement of webhook ${webhook}.`;
  const restore = `Restore the server behind webhook ${webhook}.`;
  if (webhookConfiguration !== undefined && isLeftOver === true) {
    const remove = change('delete-extension', kubectlIn(undefined, 'delete', webhookConfiguration));
    return advise`${restore} Its Service does not exist. If it was uninstalled, delete its configuration with ${remove}.`;
  }
  if (webhook !== undefined)
    return advise`${restore} ${webhookConfiguration && `\`kubelab why ${webhookConfiguration}\` examines it.`}`;
  const policy = /ValidatingAdmissionPolicy '([^']+)' with binding/.exec(message)?.[1];
  if (policy === undefined) return undefined;
  const show = kubectlIn(undefined, 'describe', 'validatingadmissionpolicy', policy);
  return advise`Meet the requirement of policy ${policy}, which ${show} shows.`;
}

/**
 * Explains why the API server rejects a controller's requests. `what` names the objects that cannot be
 * created, such as `pods`.
 */
export function whyRejected(
  facts: Facts & Partial<Rejected>,
  what: string,
  message: string,
  ...evidence: (string | undefined)[]
): Explanation {
  const { kind, name } = facts.subject;
  const next = advise`${admissionStep(facts, message) ?? creationStep(facts, message)} The controller retries after a delay.`;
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

function creationStep(facts: Facts & Partial<Rejected>, message: string): Steps | string {
  const named = (pattern: RegExp) => pattern.exec(message)?.[1];
  const [account, priority] = [named(NO_ACCOUNT), named(NO_PRIORITY)];
  if (facts.similar !== undefined)
    return (
      `Correct \`${account ? 'serviceAccountName' : 'priorityClassName'}\` if you meant ${facts.similar}. ` +
      `Otherwise, create ${account ?? priority}.`
    );
  if (account !== undefined) {
    const create = change('create-account', kubectl(facts, 'create', 'serviceaccount', account));
    return advise`Create the service account with ${create}, or correct \`serviceAccountName\`.`;
  }
  const quota = named(/exceeded quota: ([^,\s]+)/);
  if (quota !== undefined)
    return `Raise the quota with ${kubectl(facts, 'edit', 'resourcequota', quota)}, or use less of it.`;
  if (message.includes('failed quota'))
    return 'Add the `resources` that the message lists to the pod template.';
  if (priority !== undefined) {
    const create = change(
      'create-priority-class',
      kubectlIn(undefined, 'create', 'priorityclass', priority, '--value=1000'),
    );
    return advise`Create the class, for example with ${create}, or correct \`priorityClassName\`.`;
  }
  if (message.includes('violates PodSecurity'))
    return 'Change the pod template as the message says. A pod that needs these privileges belongs in a namespace that allows them.';
  if (/(maximum|minimum) \S+ usage per|limit to request ratio/.test(message))
    return `Keep the template's \`resources\` within the limits that ${kubectl(facts, 'describe', 'limitrange')} shows.`;
  return 'Fix the error in the message, in the template or in the object that it names.';
}
