/**
 * Runs the plugins of `--image-credential-provider-config`, which print short-lived registry credentials, and
 * caches their answers. Upstream: `credentialprovider/plugin`.
 */
import { execFile } from 'node:child_process';
import { resolve as resolvePath } from 'node:path';
import { readConfigFile } from '@kubelab/client';
import { attempt, type Clock, errorMessage, parseDuration } from '@kubelab/component-base';
import { type Auths, credentialsFor, matchesImage, NODE_UID, type PullSecret } from '../core/credentials.ts';
import { registryOf, repositoryOf } from '../core/image-names.ts';

interface Provider {
  readonly name: string;
  readonly matchImages: readonly string[];
  readonly defaultCacheDuration: string;
  readonly apiVersion: string;
  readonly args?: readonly string[];
  readonly env?: readonly { readonly name: string; readonly value: string }[];
  readonly tokenAttributes?: unknown;
}

interface Response {
  readonly kind?: string;
  readonly apiVersion?: string;
  readonly cacheKeyType?: string;
  readonly cacheDuration?: string;
  readonly auth?: Auths;
}

const TIMEOUT_MS = 60_000;
const API_VERSION = /^credentialprovider\.kubelet\.k8s\.io\/v1((alpha|beta)1)?$/;

export class CredentialProviders {
  readonly #file: string;
  readonly #binDir: string;
  readonly #clock: Clock;
  readonly #cache = new Map<string, { readonly auths: Auths; readonly untilMs: number }>();
  #providers: readonly Provider[] | undefined;

  constructor(file: string, binDir: string, clock: Clock) {
    this.#file = file;
    this.#binDir = binDir;
    this.#clock = clock;
  }

  /** As in upstream, a failed plugin does not prevent the pull, because the image may be public. */
  async credentials(image: string, warn: (message: string) => void): Promise<PullSecret[]> {
    const found: PullSecret[] = [];
    const failed = (what: string, error: unknown) => warn(`Unable to ${what}: ${errorMessage(error)}`);
    try {
      this.#providers ??= providersIn(await readConfigFile(this.#file));
    } catch (error) {
      failed(`use the credential provider configuration ${this.#file}`, error);
    }
    for (const provider of this.#providers ?? []) {
      if (!provider.matchImages.some((pattern) => matchesImage(pattern, image))) continue;
      try {
        found.push(...credentialsFor(image, [{ uid: NODE_UID, auths: await this.#auths(provider, image) }]));
      } catch (error) {
        failed(`get credentials from the provider ${provider.name}`, error);
      }
    }
    return found;
  }

  async #auths(provider: Provider, image: string): Promise<Auths> {
    const nowMs = this.#clock.now();
    for (const [key, { untilMs }] of this.#cache) if (untilMs <= nowMs) this.#cache.delete(key);
    const scopes = { Image: repositoryOf(image), Registry: registryOf(image), Global: '' };
    const keys = new Map(
      Object.entries(scopes).map(([type, scope]) => [type, `${provider.name} ${type} ${scope}`]),
    );
    const known = keys
      .values()
      .map((key) => this.#cache.get(key))
      .find(Boolean);
    if (known !== undefined) return known.auths;

    const { auth: auths = {}, cacheKeyType = '', cacheDuration } = await this.#run(provider, image);
    const key = keys.get(cacheKeyType);
    if (key === undefined) throw new Error('its cacheKeyType must be Image, Registry or Global');
    const untilMs = nowMs + (parseDuration(cacheDuration ?? provider.defaultCacheDuration) ?? 0);
    this.#cache.set(key, { auths, untilMs });
    return auths;
  }

  async #run({ name, apiVersion, args = [], env = [] }: Provider, image: string): Promise<Response> {
    const variables = Object.fromEntries(env.map((one) => [one.name, one.value]));
    const options = { env: { ...process.env, ...variables }, timeout: TIMEOUT_MS };
    const output = await new Promise<string>((resolve, reject) => {
      const child = execFile(resolvePath(this.#binDir, name), args, options, (error, stdout, stderr) =>
        error === null
          ? resolve(stdout)
          : reject(new Error(stderr.trim() || `it failed (${error.code ?? error.signal})`)),
      );
      // A plugin may exit without reading its request. Its exit code then decides.
      child.stdin?.on('error', () => child.stdin?.destroy());
      child.stdin?.end(`${JSON.stringify({ kind: 'CredentialProviderRequest', apiVersion, image })}\n`);
    });
    // The parser's message is left out, because it quotes the credentials.
    const response = attempt(() => JSON.parse(output) as Response | null);
    if (response?.kind === 'CredentialProviderResponse' && response.apiVersion === apiVersion)
      return response;
    throw new Error(`it did not print a CredentialProviderResponse of ${apiVersion}`);
  }
}

function providersIn(config: unknown): readonly Provider[] {
  const { kind, providers } = config as { kind?: string; providers?: Partial<Provider>[] };
  if (kind !== 'CredentialProviderConfig' || !Array.isArray(providers))
    throw new Error('expected kind CredentialProviderConfig with a list of providers');
  for (const [index, provider] of providers.entries()) {
    const problem = problemOf(provider);
    if (problem !== undefined) throw new Error(`providers[${index}].${problem}`);
  }
  return providers as Provider[];
}

function problemOf(provider: Partial<Provider>): string | undefined {
  const { name = '', matchImages, defaultCacheDuration = '', apiVersion = '', tokenAttributes } = provider;
  if (!/^(?!\.\.?$)[^/\s]+$/.test(name)) return 'name must be the name of a file';
  if (!Array.isArray(matchImages) || !matchImages.every((one) => typeof one === 'string'))
    return 'matchImages must be a list of patterns';
  if (parseDuration(defaultCacheDuration) === undefined) return 'defaultCacheDuration must be a duration';
  if (!API_VERSION.test(apiVersion)) return 'apiVersion must be credentialprovider.kubelet.k8s.io/v1';
  return tokenAttributes === undefined ? undefined : 'tokenAttributes is not supported';
}
