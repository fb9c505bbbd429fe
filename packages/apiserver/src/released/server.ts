/** The exported `ApiServer`, which adds the constructor and methods of earlier releases. */
import { harmless } from '@kubelab/component-base/errors';
import type { AuthorizerEntry } from '../authz/configuration.ts';
import { readConfiguration } from '../configuration.ts';
import type { ApiServerFlags } from '../flags.ts';
import type { Issuers } from '../optional/part.ts';
import { PARTS } from '../optional/parts.ts';
import * as current from '../server.ts';
import type { ReleasedAuthentication, ReleasedConfig } from './config.ts';
import { flagsOf } from './flags.ts';

export type ApiServerConfig = ApiServerFlags | ReleasedConfig;

export interface ApiServerDeps extends Omit<current.ApiServerDeps, 'signal'> {
  /** Aborted when the server stops. If it is omitted, the server creates a signal, which `stop()` aborts. */
  readonly signal?: AbortSignal;
}

interface Setup {
  readonly parts: current.Parts;
  readonly stopper: AbortController;
  /** Resolves when the optional authenticators are loaded. */
  readonly joined?: Promise<void>;
  readonly useAuthentication?: (authentication: ReleasedAuthentication) => void;
}

/** Passes what `create` has loaded to the constructor, whose arguments cannot change. */
const loaded = new WeakMap<ApiServerDeps, Setup>();

export class ApiServer extends current.ApiServer {
  readonly #setup: Setup;

  /** Takes a configuration object. To create a server from flags, use `create`. */
  constructor(config: ApiServerConfig, deps: ApiServerDeps) {
    const setup = 'secure-port' in config ? loaded.get(deps) : setupOf(config, deps);
    // Encryption is set up asynchronously, so a constructor would have to ignore its flags.
    if (setup === undefined) throw new Error('use ApiServer.create to create a server from flags');
    super(setup.parts);
    this.#setup = setup;
  }

  static override async create(flags: ApiServerFlags, given: ApiServerDeps): Promise<ApiServer> {
    const { deps, stopper } = withSignal(given);
    loaded.set(deps, { parts: await current.loadParts(flags, deps), stopper });
    return new ApiServer(flags, deps);
  }

  /** @deprecated A server created from flags reloads `--authentication-config` automatically. */
  readonly useAuthentication = (authentication: ReleasedAuthentication): void => {
    if (this.#setup.useAuthentication === undefined)
      throw new Error(
        'useAuthentication is not supported: a server created from flags reloads --authentication-config itself',
      );
    this.#setup.useAuthentication(authentication);
  };

  /** @deprecated A server created from flags reloads `--authorization-config` automatically. */
  readonly useAuthorizers = (entries: readonly AuthorizerEntry[]): void =>
    this.#setup.parts.useAuthorizers(entries);

  override async load(): Promise<void> {
    await this.#setup.joined;
    await super.load();
  }

  override stop(): Promise<void> {
    this.#setup.stopper.abort();
    return super.stop();
  }
}

function withSignal(given: ApiServerDeps) {
  const stopper = new AbortController();
  return { stopper, deps: { ...given, signal: given.signal ?? stopper.signal } };
}

function setupOf(config: ReleasedConfig, given: ApiServerDeps): Setup {
  const { security, admissionConfiguration } = config;
  const { deps, stopper } = withSignal(given);
  const { flags, removeFiles } = flagsOf(config);
  try {
    const defaults = readConfiguration(flags);
    const authorizers = security?.authorizers ?? defaults.authorizers;
    const admission = admissionConfiguration ?? defaults.admission;
    const parts = current.createParts({ flags, authorizers, admission, audit: security?.audit }, deps);
    const { join, useAuthentication } = authenticationOf(security, parts);
    const joined = join().finally(removeFiles);
    joined.catch(harmless('load() reports the error'));
    return { parts, stopper, joined, useAuthentication };
  } catch (error) {
    removeFiles();
    throw error;
  }
}

/** Applies the authentication settings that have no equivalent flag. */
function authenticationOf(security: ReleasedConfig['security'], parts: current.Parts) {
  const { authenticator } = parts;
  authenticator.anonymous = security?.anonymous ?? authenticator.anonymous;
  let wanted = security?.jwtIssuers ?? [];
  let issuers: Issuers | undefined;

  const join = async () => {
    for (const part of PARTS) {
      await part.joinAuthenticator?.(authenticator, parts);
      if (part.createIssuers === undefined) continue;
      issuers = await part.createIssuers(parts);
      issuers.use(wanted);
      authenticator.tokens.push(issuers);
    }
  };
  const useAuthentication = ({ jwtIssuers, anonymous }: ReleasedAuthentication) => {
    issuers?.use(jwtIssuers);
    wanted = jwtIssuers;
    authenticator.anonymous = anonymous;
  };
  return { join, useAuthentication };
}
