import type { MutatingWebhookConfiguration } from '../../generated/types.ts';
import type { KindRules } from '../../kind-rules.ts';
import { defaultWebhook, webhookRules } from './webhooks.ts';

export const mutatingWebhookRules: KindRules<MutatingWebhookConfiguration> = {
  ...webhookRules,
  applyDefaults: defaultMutatingWebhooks,
};

function defaultMutatingWebhooks(configuration: MutatingWebhookConfiguration): void {
  for (const webhook of configuration.webhooks ?? []) {
    defaultWebhook(webhook);
    webhook.reinvocationPolicy ??= 'Never';
  }
}
