import type { ValidatingWebhookConfiguration } from '../../generated/types.ts';
import type { KindRules } from '../../kind-rules.ts';
import { defaultWebhook, webhookRules } from './webhooks.ts';

export const validatingWebhookRules: KindRules<ValidatingWebhookConfiguration> = {
  ...webhookRules,
  applyDefaults: ({ webhooks = [] }) => {
    for (const webhook of webhooks) defaultWebhook(webhook);
  },
};
