/**
 * Runs the plugins of `--image-credential-provider-config`, which print short-lived registry credentials, and
 * caches their answers. Upstream: `credentialprovider/plugin`.
 */
import { execFile } from 'node:child_process';
import { readdir, stat } from 'node:fs/promises';
import { basename, join, resolve as resolvePath } from 'node:path';
import { ServiceAccount } from '@kubelab/api';
import { readConfigFile } from '@kubelab/api/config-file';
import { attempt, errorMessage, parseDuration } from '@kubelab/component-base';
import type { KubeletContext } from '../context.ts';
import { type Auths, credentialsFor, matchesImage, NODE_UID, type PullSecret } from '../core/credentials.ts';
import { registryOf, repositoryOf } from '../core/image-names.ts';
import type { PodObject } from '../core/types.ts';
import { retryForbidden } from '../objects/retry-forbidden.ts';
import type { TokenManager } from '../objects/token-manager.ts';

interface Provider {
  readonly name: string;
  readonly matchImages: readonly string[];
  readonly defaultCacheDuration: string;
  readonly apiVersion: string;
  readonly args?: readonly string[];
  readonly env?: readonly { readonly name: string; readonly value: string }[];
  readonly tokenAttributes?: TokenAttributes | null;
}

/** Asks for a token of the pod's service account, which the plugin exchanges for registry credentials. */
interface TokenAttributes {
  readonly serviceAccountTokenAudience: string;
  /** Whether cached credentials belong to one `Token`, or to all pods of the `ServiceAccount`. */
  readonly cacheType: string;
  readonly requireServiceAccount?: boolean;
  readonly requiredServiceAccountAnnotationKeys?: readonly string[];
  readonly optionalServiceAccountAnnotationKeys?: readonly string[];
}

/** On whose behalf a plugin runs: the node, or a pod's service account. */
interface Caller {
  /** Pods with the same `uid` may use each other's images. */
  readonly uid: string;
  readonly cacheKey: string;
  /** Additional fields for the plugin's request. */
  readonly fields: object;
}

interface ProviderDeps extends Pick<KubeletContext, 'client' | 'clock'> {
  readonly facts: Pick<KubeletContext['facts'], 'gates'>;
  readonly tokens: Pick<TokenManager, 'token'>;
}

interface Response {
  readonly kind?: string;
  readonly apiVersion?: string;
  readonly cacheKeyType?: string;
  readonly cacheDuration?: string;
  readonly auth?: Auths;
}

const NODE: Caller = { uid: NODE_UID, cacheKey: '', fields: {} };
const TOKEN_SECONDS = 600;
const TIMEOUT_MS = 60_000;
const API_VERSION = /^credentialprovider\.kubelet\.k8s\.io\/v1((alpha|beta)1)?$/;

export class CredentialProviders {
  readonly #path: string;
  readonly #binDir: string;
  readonly #deps: ProviderDeps;
  readonly #cache = new Map<string, { readonly auths: Auths; readonly untilMs: number }>();
  readonly #running = new Map<string, Promise<Response>>();
  #providers: readonly Provider[] | undefined;

  constructor(path: string, binDir: string, deps: ProviderDeps) {
    this.#path = path;
    this.#binDir = binDir;
    this.#deps = deps;
  }

  /** As in upstream, a failed plugin does not prevent the pull, because the image may be public. */
  async credentials(image: string, pod: PodObject, warn: (message: string) => void): Promise<PullSecret[]> {
    const found: PullSecret[] = [];
    const failed = (what: string, error: unknown) => warn(`Unable to ${what}: ${errorMessage(error)}`);
    try {
      this.#providers ??= await readProviders(this.#path);
    } catch (error) {
      failed(`use the credential provider configuration ${this.#path}`, error);
    }

    // Patterns and plugins see the full name without a tag, such as `docker.io/library/nginx`.
    const repository = repositoryOf(image);
    for (const provider of this.#providers ?? []) {
      if (!provider.matchImages.some((pattern) => matchesImage(pattern, repository))) continue;
      try {
        const caller = await this.#caller(provider, pod);
        if (caller === undefined) continue;
        const auths = await this.#auths(provider, repository, caller);
        found.push(...credentialsFor(repository, [{ uid: caller.uid, auths }]));
      } catch (error) {
        failed(`get credentials from the provider ${provider.name}`, error);
      }
    }
    return found;
  }

  /** Returns undefined if the pod lacks the service account or an annotation that the plugin requires. */
  async #caller({ tokenAttributes: wanted }: Provider, pod: PodObject): Promise<Caller | undefined> {
    const { client, clock, facts, tokens } = this.#deps;
    if (!wanted) return NODE;
    if (!facts.gates.enabled('KubeletServiceAccountTokenForCredentialProviders'))
      throw new Error('tokenAttributes cannot be used while their feature gate is turned off');
    const name = pod.spec.serviceAccountName;
    if (!name) return wanted.requireServiceAccount === true ? undefined : NODE;

    const get = () => client.get(ServiceAccount, { namespace: pod.metadata.namespace, name });
    const { uid, annotations = {} } = (await retryForbidden(clock, get)).metadata;
    const { requiredServiceAccountAnnotationKeys: required = [] } = wanted;
    if (!required.every((key) => Object.hasOwn(annotations, key))) return undefined;
    const keys = [...required, ...(wanted.optionalServiceAccountAnnotationKeys ?? [])];
    const passed = Object.fromEntries(Object.entries(annotations).filter(([key]) => keys.includes(key)));

    const audience = wanted.serviceAccountTokenAudience;
    const token = await tokens.token(pod, { audience, expirationSeconds: TOKEN_SECONDS });
    return {
      uid,
      cacheKey: JSON.stringify([uid, passed, wanted.cacheType === 'Token' ? token : '']),
      fields: { serviceAccountToken: token, serviceAccountAnnotations: passed },
    };
  }

  async #auths(provider: Provider, repository: string, caller: Caller): Promise<Auths> {
    const nowMs = this.#deps.clock.now();
    for (const [key, { untilMs }] of this.#cache) if (untilMs <= nowMs) this.#cache.delete(key);
    const scopes = { Image: repository, Registry: registryOf(repository), Global: '' };
    const keys = new Map(
      Object.entries(scopes).map(([type, scope]) => [
        type,
        `${provider.name} ${type} ${scope} ${caller.cacheKey}`,
      ]),
    );
    const known = keys
      .values()
      .map((key) => this.#cache.get(key))
      .find(Boolean);
    if (known !== undefined) return known.auths;

    const {
      auth: auths = {},
      cacheKeyType = '',
      cacheDuration,
    } = await this.#runOnce(provider, repository, caller);
    const key = keys.get(cacheKeyType);
    if (key === undefined) throw new Error('its cacheKeyType must be Image, Registry or Global');
    const untilMs = nowMs + (parseDuration(cacheDuration ?? provider.defaultCacheDuration) ?? 0);
    this.#cache.set(key, { auths, untilMs });
    return auths;
  }

  /** Concurrent requests of one caller for one repository share a process. */
  #runOnce(provider: Provider, repository: string, { cacheKey, fields }: Caller): Promise<Response> {
    const key = `${provider.name} ${repository} ${cacheKey}`;
    const running =
      this.#running.get(key) ??
      this.#run(provider, { image: repository, ...fields }).finally(() => this.#running.delete(key));
    this.#running.set(key, running);
    return running;
  }

  async #run({ name, apiVersion, args = [], env = [] }: Provider, request: object): Promise<Response> {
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
      child.stdin?.end(`${JSON.stringify({ kind: 'CredentialProviderRequest', apiVersion, ...request })}\n`);
    });
    // The parser's message is left out, because it quotes the credentials.
    const response = attempt(() => JSON.parse(output) as Response | null);
    if (response?.kind === 'CredentialProviderResponse' && response.apiVersion === apiVersion)
      return response;
    throw new Error(`it did not print a CredentialProviderResponse of ${apiVersion}`);
  }
}

/** Reads one file, or merges the JSON and YAML files of a folder in the order of their names. */
async function readProviders(path: string): Promise<readonly Provider[]> {
  const files = (await stat(path)).isDirectory() ? await configFilesIn(path) : [path];
  if (files.length === 0) throw new Error('the folder has no .json, .yaml or .yml files');

  const providers: Provider[] = [];
  for (const file of files) providers.push(...providersIn(await readConfigFile(file), file));

  const names = providers.map(({ name }) => name);
  const duplicate = names.find((name, index) => names.indexOf(name) !== index);
  if (duplicate !== undefined) throw new Error(`duplicate provider name "${duplicate}"`);
  return providers;
}

async function configFilesIn(folder: string): Promise<string[]> {
  return (await readdir(folder, { withFileTypes: true }))
    .filter((entry) => !entry.isDirectory() && /\.(json|ya?ml)$/.test(entry.name))
    .map(({ name }) => join(folder, name))
    .toSorted();
}

function providersIn(config: unknown, file: string): readonly Provider[] {
  const { kind, providers } = (config ?? {}) as { kind?: string; providers?: Partial<Provider>[] };
  if (kind !== 'CredentialProviderConfig' || !Array.isArray(providers))
    throw new Error(`${basename(file)}: expected kind CredentialProviderConfig with a list of providers`);
  for (const [index, provider] of providers.entries()) {
    const problem = problemOf(provider);
    if (problem !== undefined) throw new Error(`${basename(file)}: providers[${index}].${problem}`);
  }
  return providers as Provider[];
}

function problemOf(provider: Partial<Provider>): string | undefined {
  const { name = '', matchImages, defaultCacheDuration = '', apiVersion = '' } = provider;
  if (!/^(?!\.\.?$)[^/\s]+$/.test(name)) return 'name must be the name of a file';
  if (!Array.isArray(matchImages) || !matchImages.every((one) => typeof one === 'string'))
    return 'matchImages must be a list of patterns';
  if (parseDuration(defaultCacheDuration) === undefined) return 'defaultCacheDuration must be a duration';
  if (!API_VERSION.test(apiVersion)) return 'apiVersion must be credentialprovider.kubelet.k8s.io/v1';

  const token = provider.tokenAttributes;
  if (token && !token.serviceAccountTokenAudience)
    return 'tokenAttributes.serviceAccountTokenAudience is required';
  if (token && !['Token', 'ServiceAccount'].includes(token.cacheType))
    return 'tokenAttributes.cacheType must be Token or ServiceAccount';
  return undefined;
}
