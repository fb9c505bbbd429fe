import { parseConfig } from '@kubelab/api/config-file';
import { counter, errorMessage, gauge, UsageError } from '@kubelab/component-base';
import type { Context } from '../../context.ts';
import type { Authenticator } from '../../contracts/authenticator.ts';
import { followFile, ofFlag, readIfGiven, readText } from '../../flag-files.ts';
import { ReloadMetrics } from '../../reload-metrics.ts';
import type { OidcFlags } from './flags.ts';
import { type Authentication, authenticationOf } from './jwt-config.ts';
import type { JwtIssuer } from './jwt-issuer.ts';
import { ALGORITHMS, OidcIssuers } from './oidc.ts';

const RETRY_MS = 10_000;
const RELOADS = {
  reloads: counter(
    'apiserver_authentication_config_controller_automatic_reloads_total',
    'Reloads of the authentication configuration.',
    ['apiserver_id_hash', 'status'],
  ),
  last: gauge(
    'apiserver_authentication_config_controller_automatic_reload_last_timestamp_seconds',
    'The time of the last reload.',
    ['apiserver_id_hash', 'status'],
  ),
  info: gauge(
    'apiserver_authentication_config_controller_last_config_info',
    'The hash of the configuration in use.',
    ['apiserver_id_hash', 'hash'],
  ),
};

/**
 * Makes the authenticator accept ID tokens from the configured issuers, and reloads `--authentication-config`
 * when it changes.
 */
export function addIssuers(authenticator: Authenticator, context: Context<OidcFlags>): void {
  const { flags, clock, log, signal } = context;
  const issuers = new OidcIssuers(context);
  const anonymousByFlag = authenticator.anonymous;
  const use = ({ jwtIssuers, anonymous }: Authentication) => {
    if (jwtIssuers.some(({ issuer }) => 'egressSelectorType' in issuer))
      log.warn('egressSelectorType has no effect in kubelab: issuers are reached directly');
    issuers.use(jwtIssuers);
    authenticator.anonymous = anonymous ?? anonymousByFlag;
  };
  use(ofFlag('authentication-config', () => readAuthentication(flags)));
  authenticator.tokens.push(issuers);
  context.metrics.onScrape((scrape) => issuers.collect(scrape));
  const path = flags['authentication-config'];
  if (path === undefined) return;

  const metrics = new ReloadMetrics(RELOADS, readText(path), context);
  // A configuration is only used once its new issuers respond, so that a typo in a URL cannot lock users out.
  const apply = async (text: string) => {
    const config = await metrics.countingFailure(() => readAuthentication(flags));
    let problem = await metrics
      .countingFailure(() => issuers.discover(config.jwtIssuers))
      .catch(errorMessage);
    if (problem !== undefined)
      log.error('a new issuer does not respond, keeping the previous ones', { err: problem });
    while (problem !== undefined) {
      await clock.sleep(RETRY_MS, signal);
      if (readText(path) !== text) throw new Error(problem);
      problem = await issuers.discover(config.jwtIssuers).catch(errorMessage);
    }
    use(config);
    metrics.reloaded(text);
  };
  followFile({ path, what: 'authentication configuration', apply }, context);
}

function readAuthentication(flags: OidcFlags): Authentication {
  const file = flags['authentication-config'];
  const issuer = issuerOfFlags(flags);
  if (file === undefined) return { jwtIssuers: issuer === undefined ? [] : [issuer], anonymous: undefined };
  if (issuer !== undefined)
    throw new UsageError('authentication-config file and oidc-* flags are mutually exclusive');
  const config = authenticationOf(
    parseConfig(readText(file), { dropsEmpty: { except: ['prefix'] } }),
    flags['service-account-issuer'],
  );
  if (config.anonymous !== undefined && flags['anonymous-auth'] !== undefined)
    throw new Error(
      '--anonymous-auth flag cannot be set when anonymous field is configured in authentication configuration file',
    );
  return config;
}

/**
 * Builds an issuer from the `--oidc-*` flags, which are shorthand for a single issuer. Throws an Error if a
 * required flag is missing.
 */
function issuerOfFlags(flags: OidcFlags): JwtIssuer | undefined {
  const certificateAuthority = readIfGiven(flags['oidc-ca-file'])?.toString();
  const url = flags['oidc-issuer-url'];
  const clientId = flags['oidc-client-id'];
  if (url === undefined && clientId === undefined) return undefined;
  if (url === undefined || clientId === undefined)
    throw new Error(
      'oidc-issuer-url and oidc-client-id must be specified together when any oidc-* flags are set',
    );
  const claim = flags['oidc-username-claim'];
  // A prefix prevents collisions between user names from different issuers. E-mail addresses are globally
  // unique, so they get no prefix by default.
  const prefix = flags['oidc-username-prefix'] || (claim === 'email' ? '-' : `${url}#`);
  const groups = flags['oidc-groups-claim'];
  const algorithms = flags['oidc-signing-algs'];
  const unknown = algorithms?.find((name) => !ALGORITHMS.includes(name));
  if (unknown !== undefined)
    throw new UsageError(`oidc: unsupported signing alg: ${JSON.stringify(unknown)}`);
  return {
    issuer: { url, audiences: [clientId], certificateAuthority, algorithms },
    claimValidationRules: flags['oidc-required-claim'].map((pair) => {
      const equals = pair.indexOf('=');
      if (equals < 1) throw new Error(`oidc-required-claim: expected key=value, got ${JSON.stringify(pair)}`);
      return { claim: pair.slice(0, equals), requiredValue: pair.slice(equals + 1) };
    }),
    claimMappings: {
      username: { claim, prefix: prefix === '-' ? '' : prefix },
      groups: groups === undefined ? undefined : { claim: groups, prefix: flags['oidc-groups-prefix'] },
    },
  };
}
