import type {
  MutatingWebhook,
  MutatingWebhookConfiguration,
  ValidatingWebhook,
  ValidatingWebhookConfiguration,
} from '../../generated/types.ts';
import type { KindRules } from '../../kind-rules.ts';
import { withNameAndAge } from '../shared/table.ts';

const HTTPS_PORT = 443;

function defaultWebhook(webhook: ValidatingWebhook | MutatingWebhook): void {
  webhook.failurePolicy ??= 'Fail';
  webhook.matchPolicy ??= 'Equivalent';
  webhook.namespaceSelector ??= {};
  webhook.objectSelector ??= {};
  webhook.timeoutSeconds ??= 10;
  for (const rule of webhook.rules ?? []) rule.scope ??= '*';
  if (webhook.clientConfig?.service !== undefined) webhook.clientConfig.service.port ??= HTTPS_PORT;
}

/**
 * Rules shared by mutating and validating webhook configurations. The API server validates them in
 * `admission/webhooks/validate.ts`, as that needs CEL.
 */
const webhookRules: KindRules<MutatingWebhookConfiguration | ValidatingWebhookConfiguration> = {
  acceptsAnyFinalizer: true,
  allowsUnconditionalUpdate: false,
  desiredState: ({ webhooks }) => webhooks,
  printer: withNameAndAge(['Name', 'Webhooks:integer', 'Age'], ({ webhooks }) => [(webhooks ?? []).length]),
};

export const mutatingWebhookRules: KindRules<MutatingWebhookConfiguration> = {
  ...webhookRules,
  applyDefaults: ({ webhooks }) => {
    for (const webhook of webhooks ?? []) {
      defaultWebhook(webhook);
      webhook.reinvocationPolicy ??= 'Never';
    }
  },
};

export const validatingWebhookRules: KindRules<ValidatingWebhookConfiguration> = {
  ...webhookRules,
  applyDefaults: ({ webhooks = [] }) => webhooks.forEach(defaultWebhook),
};
