/**
 * Bootstrap tokens, which new nodes use to join the cluster. They are stored as Secrets in kube-system, and
 * `bootstrap-token.ts` verifies them. The controller manager's `bootstrap-tokens/` folder has the code that
 * signs with the tokens and deletes expired ones.
 */
import type { Flags, FlagSpecs } from '@kubelab/component-base';
import type { OptionalPart } from '../part.ts';

const FLAGS = {
  'enable-bootstrap-token-auth': {
    type: 'boolean',
    default: true,
    description: 'accept the bootstrap tokens in kube-system, with which new nodes join',
  },
} as const satisfies FlagSpecs;

export const bootstrapToken: OptionalPart<Flags<typeof FLAGS>> = {
  flags: FLAGS,
  async joinAuthenticator(authenticator, context) {
    if (!context.flags['enable-bootstrap-token-auth']) return;
    const { BootstrapTokens } = await import('./bootstrap-token.ts');
    authenticator.tokens.push(new BootstrapTokens(context));
  },
};
