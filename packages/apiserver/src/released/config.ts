/**
 * The configuration object that `new ApiServer(config, deps)` takes, with file contents and parsed settings instead of flags. It is
 * translated into flags. Fields that were added after the first release are optional.
 */
import type { AdmissionConfiguration } from '../admission/read-configuration.ts';
import type { AuditOptions } from '../audit/create-audit.ts';
import type { AuthorizerEntry } from '../authz/configuration.ts';
import type { Authenticator } from '../contracts/authenticator.ts';
import type { ReviewVersion } from '../core/review-version.ts';
import type { KubeletAddress } from '../kubelet/locate.ts';
import type { Remote } from '../outbound/json-client.ts';

export type Pem = string | Buffer | undefined;

export interface ReleasedAuthentication {
  readonly jwtIssuers: readonly object[];
  readonly anonymous: Authenticator['anonymous'];
}

/** @deprecated Use `ApiServer.create` with flags. */
export interface ReleasedConfig {
  readonly advertiseAddress: string;
  readonly securePort: number;
  readonly serviceClusterIpRange: string;
  readonly serviceNodePortRange: string;
  readonly issuer: string;
  readonly audiences: readonly string[];
  readonly signingKey: string | Buffer;
  readonly publicKeys: readonly (string | Buffer)[];
  readonly tokenSecondsMax: number;
  readonly tokenFile: string | undefined;
  readonly kubelet: {
    readonly ca: Pem;
    readonly cert: Pem;
    readonly key: Pem;
    readonly members?: KubeletAddress | undefined;
  };
  readonly notReadyTolerationSeconds: number;
  readonly unreachableTolerationSeconds: number;
  readonly eventTtlMs: number;
  readonly compactionIntervalMs: number;
  readonly extendsTokens?: boolean;
  readonly security?: ReleasedAuthentication & {
    readonly bootstrapTokens: boolean;
    readonly tokenWebhook:
      | { readonly remote: Remote; readonly ttlMs: number; readonly version: ReviewVersion }
      | undefined;
    readonly requestHeader:
      | Readonly<
          Record<
            'allowedNames' | 'usernameHeaders' | 'uidHeaders' | 'groupHeaders' | 'extraHeaderPrefixes',
            readonly string[]
          >
        >
      | undefined;
    readonly authorizers: readonly AuthorizerEntry[];
    readonly abacPolicy: string | undefined;
    readonly audit: AuditOptions | undefined;
    readonly requestsMax: number;
  };
  readonly runtimeConfig?: readonly string[];
  readonly featureGates?: readonly string[];
  readonly admissionPlugins?: { readonly enabled: readonly string[]; readonly disabled: readonly string[] };
  readonly admissionConfiguration?: AdmissionConfiguration;
  readonly frontProxy?: { readonly cert: Pem; readonly key: Pem };
  readonly frontProxyCa?: string | undefined;
  readonly clientCa?: string | undefined;
  readonly flags?: Readonly<Record<string, string>>;
}
