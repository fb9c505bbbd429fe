import { type Clock, type Random, UsageError } from '@kubelab/component-base';
import type { AuthOptions } from './gate.ts';
import { jwtOptions } from './jwt-keys.ts';
import { JwtTokens } from './jwt-tokens.ts';
import { BcryptPasswords } from './passwords.ts';
import { SimpleTokens, type SimpleTokensOptions } from './simple-tokens.ts';
import { noTokens, type TokenProvider } from './token-provider.ts';

export { AuthGate, type AuthOptions, type Credentials } from './gate.ts';

export interface AuthFlags {
  readonly clock: Clock;
  readonly random: Random;
  /** etcd's `--auth-token`. */
  readonly token?: string;
  readonly ttlMs?: number;
  readonly bcryptCost?: number;
  readonly trustsCertificates?: boolean;
}

/**
 * Builds the auth options, using etcd's defaults for unset flags. Throws `UsageError` for an invalid `token`.
 */
export function authOptions({ clock, random, ...flags }: AuthFlags): AuthOptions {
  return {
    tokens: tokenProvider(flags.token ?? 'simple', { clock, random, ttlMs: flags.ttlMs ?? 300_000 }),
    passwords: new BcryptPasswords({ clock, cost: flags.bcryptCost ?? 10 }),
    trustsCertificates: flags.trustsCertificates ?? false,
  };
}

/** Reads etcd's `--auth-token`: `simple`, `jwt,sign-method=…,…`, or empty. Throws `UsageError`. */
export function tokenProvider(flag: string, settings: SimpleTokensOptions): TokenProvider {
  const [kind, ...pairs] = flag.split(',');
  const options = optionsOf(pairs);
  if (kind === 'simple') return new SimpleTokens(settings);
  if (kind === 'jwt') return new JwtTokens({ clock: settings.clock, ...jwtOptions(options) });
  if (kind === '') return noTokens;
  throw new UsageError(`--auth-token=${flag}: expected "simple" or "jwt,<options>"`);
}

function optionsOf(pairs: readonly string[]): Map<string, string> {
  const options = new Map<string, string>();
  for (const pair of pairs) {
    const [name = '', value, ...more] = pair.split('=');
    if (value === undefined || more.length > 0 || options.has(name)) {
      throw new UsageError(
        `--auth-token: option "${pair}" must be name=value, and each name may appear only once`,
      );
    }
    options.set(name, value);
  }
  return options;
}
