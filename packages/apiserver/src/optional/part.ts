import type { Pod, Volume } from '@kubelab/api';
import type { FlagSpecs } from '@kubelab/component-base';
import type { Context } from '../context.ts';
import type { AdmissionPlugin, ManifestFolder } from '../contracts/admission.ts';
import type { Authenticator, TokenAuthenticator } from '../contracts/authenticator.ts';
import type { Authorizer } from '../contracts/authorizer.ts';
import type { TokenKeys } from '../contracts/token-keys.ts';
import type { Lookup } from '../objects/lookup.ts';
import type { Store } from '../store/store.ts';

/**
 * The hooks through which an optional feature extends the server. Each feature has a small `part.ts`, which
 * only imports the feature's other files when a flag or request needs them. `F` is the type of the parsed
 * flags that the feature reads.
 */
export interface OptionalPart<F = object> {
  readonly flags?: FlagSpecs;
  /** Wraps the store, for example to add encryption. The server uses the returned store. */
  wrapStore?(store: Store, context: Context<F>): Promise<Store>;
  /** Returns the keys of service account tokens, if they do not come from files. */
  tokenKeys?(context: Context<F>): Promise<TokenKeys | undefined>;
  /** Adds an authenticator. */
  joinAuthenticator?(
    authenticator: Authenticator,
    context: Context<F> & { readonly lookup: Lookup },
  ): Promise<void>;
  /** Creates an authenticator for ID tokens, whose issuers the caller sets instead of flags. */
  createIssuers?(context: Context<F>): Promise<Issuers>;
  /**
   * Returns an admission plugin that checks whether the user may make a write. No flag can disable this
   * plugin.
   */
  guard?(context: Context<F> & { readonly lookup: Lookup; readonly authorizer: Authorizer }): AdmissionPlugin;
  /** Loads webhook configurations or admission policies from a folder, and reloads them when it changes. */
  followManifests?(folder: ManifestFolder, context: Context<F>): Promise<void>;
  /** An API group that is only served if the admission plugin from `guard` is installed. */
  readonly guardedGroup?: string;
  /**
   * Reports whether the volume needs a service account token with this audience. If so, the pod's kubelet may
   * request that token. Throws an Error if an object that decides this is missing.
   */
  needsToken?(volume: Volume, pod: Pod, audience: string, lookup: Lookup): Promise<boolean>;
}

export interface Issuers extends TokenAuthenticator {
  /** Replaces the issuers, which have the format of `jwt` in an AuthenticationConfiguration. */
  use(issuers: readonly object[]): void;
}
