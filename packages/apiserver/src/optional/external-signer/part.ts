/** Service account tokens that another program signs. `external-signer.ts` is its client. */
import type { Flags, FlagSpecs } from '@kubelab/component-base';
import type { OptionalPart } from '../part.ts';

const FLAGS = {
  'service-account-signing-endpoint': {
    type: 'string',
    description: 'the Unix socket of an external signer for service account tokens, instead of key files',
  },
} as const satisfies FlagSpecs;

export const externalSigner: OptionalPart<Flags<typeof FLAGS>> = {
  flags: FLAGS,
  async tokenKeys(context) {
    const socket = context.flags['service-account-signing-endpoint'];
    if (!socket) return undefined;
    const { ExternalSigner } = await import('./external-signer.ts');
    return ExternalSigner.connect(socket, context);
  },
};
