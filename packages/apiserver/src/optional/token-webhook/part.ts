/** Webhook token authentication. `token-webhook.ts` calls the webhook and caches its responses. */
import type { Flags, FlagSpecs } from '@kubelab/component-base';
import { reviewVersionFlag, reviewVersionOf } from '../../core/review-version.ts';
import type { OptionalPart } from '../part.ts';

const FLAGS = {
  'authentication-token-webhook-config-file': {
    type: 'string',
    description: 'a kubeconfig for the webhook that verifies bearer tokens',
  },
  'authentication-token-webhook-cache-ttl': {
    type: 'duration',
    default: 120_000,
    description: 'how long to cache responses from the token webhook',
  },
  'authentication-token-webhook-version': {
    ...reviewVersionFlag,
    description: 'the version of the TokenReviews sent to the token webhook: v1 or v1beta1',
  },
} as const satisfies FlagSpecs;

export const tokenWebhook: OptionalPart<Flags<typeof FLAGS>> = {
  flags: FLAGS,
  async joinAuthenticator(authenticator, { flags, clock, log }) {
    const kubeconfig = flags['authentication-token-webhook-config-file'];
    if (kubeconfig === undefined) return;
    const { TokenWebhook } = await import('./token-webhook.ts');
    const ttlMs = flags['authentication-token-webhook-cache-ttl'];
    const version = reviewVersionOf(flags['authentication-token-webhook-version']);
    authenticator.tokens.push(new TokenWebhook(kubeconfig, { ttlMs, version, clock, log }));
  },
};
