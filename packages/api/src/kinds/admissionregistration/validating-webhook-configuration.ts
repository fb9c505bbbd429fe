import type { ValidatingWebhookConfiguration } from '../../generated/types.ts';
import { defaultWebhook } from './webhooks.ts';

export function defaultValidatingWebhooks(configuration: ValidatingWebhookConfiguration): void {
  for (const webhook of configuration.webhooks ?? []) defaultWebhook(webhook);
}
