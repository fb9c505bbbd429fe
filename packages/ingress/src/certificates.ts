import { createSecureContext, type SecureContext } from 'node:tls';
import type { Ingress, Secret } from '@kubelab/api';
import type { DeepReadonly } from '@kubelab/client';
import { errorMessage, type Logger } from '@kubelab/component-base';
import { wildcardOf } from './core/compile.ts';

interface Loaded {
  readonly version: string | undefined;
  readonly clientAuthorities: string | undefined;
  readonly context: SecureContext | undefined;
}

/** Certificates by host name, from the Secrets that Ingresses refer to. A changed Secret is used from the next connection on. */
export class Certificates {
  readonly #log: Logger;
  readonly #loaded = new Map<string, Loaded>();
  #ofIngresses: ReadonlyMap<string, string> = new Map();

  constructor(log: Logger) {
    this.#log = log;
  }

  /** Updates the mapping from hosts to TLS Secrets. If two Ingresses list the same host, the older Ingress wins. */
  followIngresses(ingresses: readonly DeepReadonly<Ingress>[]): void {
    const secretOf = new Map<string, string>();
    for (const { metadata, spec } of ingresses) {
      for (const { hosts = [], secretName } of spec.tls ?? []) {
        if (secretName === undefined) continue;
        // Without hosts, the certificate is used for all rules of the Ingress.
        const names = hosts.length > 0 ? hosts : (spec.rules ?? []).map(({ host = '' }) => host);
        for (const name of names) {
          const key = name.toLowerCase();
          if (!secretOf.has(key)) secretOf.set(key, `${metadata.namespace ?? ''}/${secretName}`);
        }
      }
    }
    this.#ofIngresses = secretOf;

    const used = new Set(secretOf.values());
    for (const key of this.#loaded.keys()) if (!used.has(key)) this.#loaded.delete(key);
  }

  /**
   * Returns the TLS context for a host, or undefined if the host has no usable certificate. Client certificates are verified only against
   * `clientAuthorities`.
   */
  find(
    host: string,
    secret: (key: string) => DeepReadonly<Secret> | undefined,
    clientAuthorities?: string,
  ): SecureContext | undefined {
    const key = this.#ofIngresses.get(host) ?? this.#ofIngresses.get(wildcardOf(host));
    const found = key === undefined ? undefined : secret(key);
    if (key === undefined || found === undefined) return undefined;
    const known = this.#loaded.get(key);
    const version = found.metadata.resourceVersion;
    if (known !== undefined && known.version === version && known.clientAuthorities === clientAuthorities)
      return known.context;
    const context = this.#load(key, found, clientAuthorities);
    this.#loaded.set(key, { version, clientAuthorities, context });
    return context;
  }

  #load(key: string, { data }: DeepReadonly<Secret>, ca: string | undefined): SecureContext | undefined {
    try {
      const part = (name: string) => Buffer.from(String(data?.[name] ?? ''), 'base64');
      return createSecureContext({ cert: part('tls.crt'), key: part('tls.key'), ca });
    } catch (error) {
      this.#log.warn('failed to load certificate', { secret: key, err: errorMessage(error) });
      return undefined;
    }
  }
}
