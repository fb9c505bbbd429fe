import type { MutatingWebhookConfiguration } from '../../generated/types.ts';
import { defaultWebhook } from './webhooks.ts';

export function defaultMutatingWebhooks(configuration: MutatingWebhookConfiguration): void {
  for (const webhook of configuration.webhooks ?? []) {
    defaultWebhook(webhook);
    webhook.reinvocationPolicy ??= 'Never';
  }
}
