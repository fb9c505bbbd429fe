import { readFileSync } from 'node:fs';
import { UsageError } from '@kubelab/component-base';
import type { Context } from '../context.ts';
import { Authenticator } from '../contracts/authenticator.ts';
import type { TokenKeys } from '../contracts/token-keys.ts';
import type { ApiServerFlags } from '../flags.ts';
import type { Storage } from '../objects/storage.ts';
import { PARTS } from '../optional/parts.ts';
import { LegacyServiceAccountTokens } from './legacy-token.ts';
import { ServiceAccountTokens } from './service-account.ts';
import { ownKeys } from './token-keys.ts';

/** Returns the keys of service account tokens, from an external signer or else from files. */
export async function loadTokenKeys(context: Context<ApiServerFlags>): Promise<TokenKeys> {
  const { flags, features } = context;
  const { 'service-account-signing-key-file': signingFile, 'service-account-key-file': keyFiles } = flags;
  const files = '--service-account-signing-key-file and --service-account-key-file';

  for (const part of PARTS) {
    const keys = await part.tokenKeys?.(context);
    if (keys === undefined) continue;
    if (signingFile || keyFiles.length > 0)
      throw new UsageError(`${files} cannot be combined with --service-account-signing-endpoint`);
    if (flags['service-account-max-token-expiration'] > keys.secondsMax * 1000)
      throw new UsageError(
        `--service-account-max-token-expiration is longer than the signer's limit of ${keys.secondsMax}s`,
      );
    return keys;
  }

  if (!signingFile || keyFiles.length === 0)
    throw new UsageError(`${files} are required, unless --service-account-signing-endpoint is set`);
  return ownKeys(
    readFileSync(signingFile),
    keyFiles.map((path) => readFileSync(path)),
    features,
  );
}

/**
 * Creates the authenticator. Client certificates and service account tokens are always supported; `optional/`
 * adds other methods.
 */
export function createAuthenticator(context: Context<ApiServerFlags> & Storage, tokenKeys: TokenKeys) {
  const { flags, clock } = context;
  const issuers = flags['service-account-issuer'];
  const audiences = flags['api-audiences'] ?? issuers;
  const tokens = new ServiceAccountTokens({ ...context, issuers, tokenKeys });

  const authenticator = new Authenticator(audiences, clock);
  authenticator.anonymous = { enabled: flags['anonymous-auth'] ?? true };
  authenticator.tokens.push(tokens, new LegacyServiceAccountTokens({ ...context, tokenKeys, audiences }));
  const joinParts = async () => {
    for (const part of PARTS) await part.joinAuthenticator?.(authenticator, context);
  };

  const clientCa = readFileSync(flags['client-ca-file'], 'utf8');
  const authorities = () => ({ clientCa, frontProxyCa: authenticator.frontProxy?.ca });
  return { authenticator, tokens, authorities, joinParts };
}
