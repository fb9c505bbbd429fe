import { readFileSync } from 'node:fs';
import { type Flags, UsageError } from '@kubelab/component-base';
import { decodeText } from '@kubelab/component-base/text';
import { parse } from 'yaml';
import type { LogFileOptions } from './audit/log-file.ts';
import { AuditPolicy } from './audit/policy.ts';
import type { AuditWebhookOptions } from './audit/webhook.ts';
import { type Remote, remoteOf } from './authn/json-client.ts';
import { type Authentication, authenticationOf, issuerOfFlags } from './authn/jwt-config.ts';
import type { RequestHeaderConfig } from './authn/request-header.ts';
import { type AuthorizerEntry, authorizersOf } from './authz/configuration.ts';
import { modesOf } from './authz/modes.ts';
import type { ReviewVersion, SECURITY_FLAGS } from './security-flags.ts';

/** The security settings: flags, and the contents of the files they name. */
export interface SecurityConfig extends Authentication {
  readonly bootstrapTokens: boolean;
  readonly tokenWebhook:
    | { readonly remote: Remote; readonly ttlMs: number; readonly version: ReviewVersion }
    | undefined;
  readonly requestHeader: RequestHeaderConfig | undefined;
  readonly authorizers: readonly AuthorizerEntry[];
  /** Contents of the ABAC policy file. */
  readonly abacPolicy: string | undefined;
  readonly audit:
    | {
        readonly policy: AuditPolicy;
        readonly file?: LogFileOptions | undefined;
        readonly webhook?: AuditWebhookOptions | undefined;
      }
    | undefined;
  readonly requestsMax: number;
}

type SecurityFlags = Flags<typeof SECURITY_FLAGS>;
const readFile = (path: string) => readFileSync(path);
const TIMEOUT_MS = 30_000;

/** Throws an Error that names the flag with the invalid value or file. */
export function readSecurity(flags: SecurityFlags): SecurityConfig {
  const text = (path: string | undefined) => (path === undefined ? undefined : readFileSync(path, 'utf8'));
  const tokenWebhook = flags['authentication-token-webhook-config-file'];
  return {
    bootstrapTokens: flags['enable-bootstrap-token-auth'],
    ...of('authentication-config', () => readAuthentication(flags)),
    tokenWebhook:
      tokenWebhook === undefined
        ? undefined
        : {
            remote: of('authentication-token-webhook-config-file', () =>
              remoteOf(text(tokenWebhook) ?? '', readFile),
            ),
            ttlMs: flags['authentication-token-webhook-cache-ttl'],
            version: versionOf(flags['authentication-token-webhook-version']),
          },
    requestHeader:
      flags['requestheader-client-ca-file'] === undefined
        ? undefined
        : {
            allowedNames: flags['requestheader-allowed-names'],
            usernameHeaders: flags['requestheader-username-headers'],
            uidHeaders: flags['requestheader-uid-headers'],
            groupHeaders: flags['requestheader-group-headers'],
            extraHeaderPrefixes: flags['requestheader-extra-headers-prefix'],
          },
    authorizers: of('authorization-mode', () => authorizerEntries(flags)),
    abacPolicy: text(flags['authorization-policy-file']),
    audit: of('audit-policy-file', () => auditOf(flags)),
    requestsMax: flags['max-requests-inflight'] + flags['max-mutating-requests-inflight'],
  };
}

function of<T>(flag: string, read: () => T): T {
  try {
    return read();
  } catch (error) {
    throw new Error(`--${flag}: ${error instanceof Error ? error.message : String(error)}`, { cause: error });
  }
}

export function readAuthentication(
  flags: SecurityFlags & { readonly 'service-account-issuer'?: string },
): Authentication {
  const file = flags['authentication-config'];
  const ca = flags['oidc-ca-file'];
  const fromFlags = issuerOfFlags({
    issuerUrl: flags['oidc-issuer-url'],
    clientId: flags['oidc-client-id'],
    usernameClaim: flags['oidc-username-claim'],
    usernamePrefix: flags['oidc-username-prefix'],
    groupsClaim: flags['oidc-groups-claim'],
    groupsPrefix: flags['oidc-groups-prefix'],
    requiredClaims: flags['oidc-required-claim'],
    ca: ca === undefined ? undefined : readFileSync(ca, 'utf8'),
  });
  const anonymous = { enabled: flags['anonymous-auth'] ?? true };
  if (file === undefined) return { jwtIssuers: fromFlags === undefined ? [] : [fromFlags], anonymous };
  if (fromFlags !== undefined)
    throw new UsageError('authentication-config file and oidc-* flags are mutually exclusive');
  const ownIssuer = flags['service-account-issuer'];
  const text = decodeText(readFileSync(file), file);
  const config = authenticationOf(parse(text), ownIssuer === undefined ? [] : [ownIssuer]);
  if (config.anonymous !== undefined && flags['anonymous-auth'] !== undefined)
    throw new Error(
      '--anonymous-auth flag cannot be set when anonymous field is configured in authentication configuration file',
    );
  return { jwtIssuers: config.jwtIssuers, anonymous: config.anonymous ?? anonymous };
}

export function authorizerEntries(flags: SecurityFlags): AuthorizerEntry[] {
  const file = flags['authorization-config'];
  if (file !== undefined) return authorizersOf(decodeText(readFileSync(file), file), readFile);
  return modesOf(flags['authorization-mode']).map((type): AuthorizerEntry => {
    if (type === 'ABAC' && flags['authorization-policy-file'] === undefined)
      throw new UsageError("authorization-mode ABAC's authorization policy file not passed");
    if (type !== 'Webhook') return { type };
    const path = flags['authorization-webhook-config-file'];
    if (path === undefined)
      throw new UsageError("authorization-mode Webhook's authorization config file not passed");
    return {
      type,
      webhook: {
        name: 'default',
        remote: remoteOf(readFileSync(path, 'utf8'), readFile),
        version: versionOf(flags['authorization-webhook-version']),
        timeoutMs: TIMEOUT_MS,
        authorizedTtlMs: flags['authorization-webhook-cache-authorized-ttl'],
        unauthorizedTtlMs: flags['authorization-webhook-cache-unauthorized-ttl'],
        failurePolicy: 'NoOpinion',
        matchConditions: [],
      },
    };
  });
}

const versionOf = (text: string): ReviewVersion => (text === 'v1beta1' ? text : 'v1');

function auditOf(flags: SecurityFlags): SecurityConfig['audit'] {
  const [policy, path] = [flags['audit-policy-file'], flags['audit-log-path']];
  const webhook = flags['audit-webhook-config-file'];
  if (policy === undefined || (path === undefined && webhook === undefined)) return undefined;
  return {
    policy: new AuditPolicy(decodeText(readFileSync(policy), policy)),
    file:
      path === undefined
        ? undefined
        : {
            path,
            maxSize: flags['audit-log-maxsize'],
            maxBackups: flags['audit-log-maxbackup'],
            maxAge: flags['audit-log-maxage'],
          },
    webhook:
      webhook === undefined
        ? undefined
        : {
            remote: remoteOf(readFileSync(webhook, 'utf8'), readFile),
            batchMax: flags['audit-webhook-batch-max-size'],
            maxWaitMs: flags['audit-webhook-batch-max-wait'],
          },
  };
}
