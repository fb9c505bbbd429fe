/**
 * Encryption at rest. `with-encryption.ts` wraps the store in an `EncryptedStore` and reloads the
 * configuration file, which `config.ts` parses. `transformer.ts` picks each value's key from `ciphers.ts` or
 * a KMS plugin (`kms.ts`). No other component has code for this feature.
 */
import type { Flags, FlagSpecs } from '@kubelab/component-base';
import type { OptionalPart } from '../part.ts';

const FLAGS = {
  'encryption-provider-config': {
    type: 'string',
    description:
      'an EncryptionConfiguration file: which resources are encrypted in etcd, and with which keys',
  },
  'encryption-provider-config-automatic-reload': {
    type: 'boolean',
    default: false,
    description: 'reload the file of --encryption-provider-config when it changes',
  },
} as const satisfies FlagSpecs;

export const encryption: OptionalPart<Flags<typeof FLAGS>> = {
  flags: FLAGS,
  async wrapStore(store, context) {
    const path = context.flags['encryption-provider-config'];
    if (path === undefined) return store;
    const { withEncryption } = await import('./with-encryption.ts');
    const reloads = context.flags['encryption-provider-config-automatic-reload'];
    return withEncryption(store, { path, reloads }, context);
  },
};
