import { X509Certificate } from 'node:crypto';
import { createSecureContext, type SecureContext } from 'node:tls';
import type { Secret } from '@kubelab/api';
import { type AnyIngress, isCanary, isNginx } from '@kubelab/api/ingress';
import type { DeepReadonly } from '@kubelab/client';
import { errorMessage, type Logger } from '@kubelab/component-base';
import { wildcardOf } from './core/compile.ts';

interface Loaded {
  readonly version: string | undefined;
  readonly clientAuthorities: string | undefined;
  /** Undefined if the Secret is invalid. */
  readonly pair: { readonly context: SecureContext; readonly certificate: X509Certificate } | undefined;
}

/** The Secrets that may have a host's certificate. */
interface Choice {
  readonly keys: readonly string[];
  /** ingress-nginx only presents a certificate that is valid for the host. */
  readonly mustMatch: boolean;
}

/**
 * Certificates by host name, from the Secrets that Ingresses refer to. A changed Secret is used from the next
 * connection on.
 */
export class Certificates {
  readonly #log: Logger;
  readonly #loaded = new Map<string, Loaded>();
  #ofIngresses: ReadonlyMap<string, Choice> = new Map();

  constructor(log: Logger) {
    this.#log = log;
  }

  /**
   * Updates the mapping from hosts to TLS Secrets. `ingresses` has the oldest first, which wins a conflict.
   */
  followIngresses(ingresses: readonly AnyIngress[]): void {
    this.#ofIngresses = new Map(ingresses.flatMap(choicesOf).toReversed());

    const used = new Set(this.#ofIngresses.values().flatMap(({ keys }) => keys));
    for (const key of this.#loaded.keys()) if (!used.has(key)) this.#loaded.delete(key);
  }

  /**
   * Returns the TLS context for a host, or undefined if the host has no usable certificate. Client
   * certificates are verified only against `clientAuthorities`.
   */
  find(
    host: string,
    secret: (key: string) => DeepReadonly<Secret> | undefined,
    clientAuthorities?: string,
  ): SecureContext | undefined {
    const { keys = [], mustMatch } =
      this.#ofIngresses.get(host) ?? this.#ofIngresses.get(wildcardOf(host)) ?? {};
    for (const key of keys) {
      const found = secret(key);
      const pair = found && this.#pairOf(key, found, clientAuthorities);
      if (pair !== undefined && (mustMatch === false || pair.certificate.checkHost(host)))
        return pair.context;
    }
    return undefined;
  }

  #pairOf(key: string, secret: DeepReadonly<Secret>, clientAuthorities: string | undefined): Loaded['pair'] {
    const known = this.#loaded.get(key);
    const version = secret.metadata.resourceVersion;
    if (known !== undefined && known.version === version && known.clientAuthorities === clientAuthorities)
      return known.pair;

    const pair = this.#load(key, secret, clientAuthorities);
    this.#loaded.set(key, { version, clientAuthorities, pair });
    return pair;
  }

  #load(key: string, { data }: DeepReadonly<Secret>, ca: string | undefined): Loaded['pair'] {
    try {
      const part = (name: string) => Buffer.from(String(data?.[name] ?? ''), 'base64');
      const context = createSecureContext({ cert: part('tls.crt'), key: part('tls.key'), ca });
      return { context, certificate: new X509Certificate(part('tls.crt')) };
    } catch (error) {
      this.#log.warn('failed to load certificate', { secret: key, err: errorMessage(error) });
      return undefined;
    }
  }
}

function choicesOf(ingress: AnyIngress): (readonly [host: string, Choice])[] {
  const { namespace, annotations = {} } = ingress.metadata;
  const { tls = [], rules = [] } = ingress.spec;
  const ruleHosts = rules.map(({ host = '' }) => host);
  const keysOf = (entries: typeof tls) =>
    entries.flatMap(({ secretName }) => (secretName ? `${namespace}/${secretName}` : []));

  // Without hosts, the certificate is used for all rules of the Ingress.
  if (!isNginx(ingress))
    return tls
      .filter(({ secretName }) => secretName)
      .flatMap((entry) =>
        (entry.hosts?.length ? entry.hosts : ruleHosts).map(
          (host) => [host, { keys: keysOf([entry]), mustMatch: false }] as const,
        ),
      );

  // ingress-nginx goes by the hosts of the rules. If no entry lists one of them, it tries all entries.
  if (tls.length === 0 || isCanary(annotations)) return [];
  return ruleHosts.filter(Boolean).map((host) => {
    const listing = tls.find(({ hosts }) => hosts?.includes(host));
    return [host, { keys: keysOf(listing ? [listing] : tls), mustMatch: true }];
  });
}
