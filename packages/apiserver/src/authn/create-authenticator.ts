import { createPrivateKey } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { checkTokenKey } from '@kubelab/api/x509';
import type { Context } from '../context.ts';
import { Authenticator } from '../contracts/authenticator.ts';
import type { ApiServerFlags } from '../flags.ts';
import type { Storage } from '../objects/storage.ts';
import { PARTS } from '../optional/parts.ts';
import { LegacyServiceAccountTokens } from './legacy-token.ts';
import { ServiceAccountTokens } from './service-account.ts';

/**
 * Creates the authenticator. Client certificates and service account tokens are always supported; `optional/`
 * adds other methods.
 */
export function createAuthenticator(context: Context<ApiServerFlags> & Storage) {
  const { flags, clock } = context;
  const issuers = flags['service-account-issuer'];
  const audiences = flags['api-audiences'] ?? issuers;
  const signingKey = readFileSync(flags['service-account-signing-key-file']);
  checkTokenKey(createPrivateKey(signingKey), context.features);
  const publicKeys = flags['service-account-key-file'].map((path) => readFileSync(path));
  const tokens = new ServiceAccountTokens({ ...context, issuers, signingKey, publicKeys });

  const authenticator = new Authenticator(audiences, clock);
  authenticator.anonymous = { enabled: flags['anonymous-auth'] ?? true };
  authenticator.tokens.push(tokens, new LegacyServiceAccountTokens({ ...context, publicKeys, audiences }));
  const joinParts = async () => {
    for (const part of PARTS) await part.joinAuthenticator?.(authenticator, context);
  };

  const clientCa = readFileSync(flags['client-ca-file'], 'utf8');
  const authorities = () => ({ clientCa, frontProxyCa: authenticator.frontProxy?.ca });
  return { authenticator, tokens, authorities, joinParts };
}
