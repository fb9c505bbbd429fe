/** The keys of service account tokens. They come from files, or from an external signer. */
import type { KeyObject } from 'node:crypto';

export interface VerificationKey {
  readonly id: string;
  readonly key: KeyObject;
  readonly algorithm: string;
  /** If true, the key is left out of the OpenID discovery documents. */
  readonly isHidden?: boolean;
}

export interface TokenKeys {
  /** The keys that verify tokens. The array is replaced when they change. */
  readonly current: readonly VerificationKey[];
  /** The longest lifetime that a token may have. */
  readonly secondsMax: number;
  /** How long clients may cache the keys. */
  readonly cacheSeconds: number;
  /** Returns the signed token. */
  sign(claims: Record<string, unknown>): Promise<string>;
  /** Called before a token with this key ID is verified, in case the key is new. */
  lookFor?(id: string): Promise<void>;
}
