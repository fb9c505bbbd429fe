import type { X509Certificate } from 'node:crypto';
import type { SecureVersion } from 'node:tls';

/**
 * Client TLS settings, with PEM data as text or bytes. Omit `cert` and `key` if there is no client
 * certificate.
 */
export interface ClientTls {
  readonly ca: string | Uint8Array;
  readonly cert?: string | Uint8Array;
  readonly key?: string | Uint8Array;
  /** The name to verify in the server's certificate, if it differs from the host of the URL. */
  readonly serverName?: string;
  /** Accepts any certificate, for servers with self-signed ones. */
  readonly skipVerify?: boolean;
  /**
   * Called before each connection to get the current certificates. Must return the same object as long as
   * they have not changed.
   */
  readonly current?: () => ClientTls;
}

/**
 * Server TLS settings, with PEM data. If `clientCa` is set, the server requests and verifies client
 * certificates. `requireClientCert` rejects clients that present none.
 */
export interface ServerTls {
  readonly cert: string | Uint8Array;
  readonly key: string | Uint8Array;
  readonly clientCa?: string | Uint8Array | undefined;
  readonly requireClientCert?: boolean;
  /** Revocation list for client certificates. */
  readonly crl?: string | Uint8Array | undefined;
  /** Cipher names in OpenSSL's format, separated by `:`. */
  readonly ciphers?: string | undefined;
  /** Default: TLS 1.2. */
  readonly minVersion?: SecureVersion;
  readonly maxVersion?: SecureVersion;
  /**
   * An additional check that runs after a client certificate has passed TLS verification. If it returns
   * false, the client is disconnected.
   */
  readonly accepts?: ((certificate: X509Certificate) => boolean) | undefined;
  /**
   * Called before each handshake to get the current certificates. Must return the same object as long as they
   * have not changed.
   */
  readonly current?: () => ServerTls;
}

const SECURE_SCHEMES = new Set(['https:', 'grpcs:']);

export function isSecure(url: string): boolean {
  return SECURE_SCHEMES.has(new URL(url).protocol);
}

/**
 * Converts `https://10.0.0.1:2379` to the listen address `10.0.0.1:2379`. A Unix socket path is returned
 * unchanged.
 */
export function hostPort(url: string): string {
  const { host, port, hostname, protocol } = new URL(url);
  if (protocol === 'unix:') return url;
  if (port !== '') return host;
  return `${hostname}:${SECURE_SCHEMES.has(protocol) ? 443 : 80}`;
}

export function pem(value: string | Uint8Array | undefined): string | Buffer | undefined {
  return value === undefined || typeof value === 'string' ? value : Buffer.from(value);
}
