/** The certificates and TLS settings of the listeners. Certificate files are reloaded when they change. */
import { constants, X509Certificate } from 'node:crypto';
import { mkdirSync, readFileSync, unwatchFile, watchFile } from 'node:fs';
import { dirname, join } from 'node:path';
import { createSecureContext, getCiphers, type SecureContext, type SecureContextOptions } from 'node:tls';
import { type ComponentContext, errorMessage, UsageError } from '@kubelab/component-base';
import { replaceFileSync } from '@kubelab/component-base/durable-files';
import { addressAt, parseIp, parseNetwork, splitList } from '@kubelab/component-base/ip';
import { pathExists } from '@kubelab/component-base/path-exists';
import type { ApiServerFlags } from './flags.ts';

type TlsFlags = ApiServerFlags & { readonly 'requestheader-client-ca-file'?: string | undefined };

const POLL_MS = 2000;
/** OpenSSL's names for the numbers in `--tls-curve-preferences`. */
const CURVES: Readonly<Record<string, string>> = {
  23: 'P-256',
  24: 'P-384',
  25: 'P-521',
  29: 'X25519',
  4588: 'X25519MLKEM768',
};

export interface TlsFiles {
  readonly cert: string | Buffer;
  readonly key: string | Buffer;
  readonly clientCa: string | Buffer;
  /** The CA that signs the certificates of front proxies, which are trusted to specify a request's user. */
  readonly frontProxyCa?: string | Buffer | undefined;
  readonly settings?: SecureContextOptions;
  /** Returns the certificate for a host name, if that is not `cert`. */
  readonly contextFor?: (host: string) => SecureContext | undefined;
}

/**
 * Session resumption is disabled, so that the client's certificate is verified in every connection's
 * handshake.
 */
export function secureOptionsOf({
  cert,
  key,
  clientCa,
  frontProxyCa,
  settings,
}: TlsFiles): SecureContextOptions {
  const ca = frontProxyCa === undefined ? clientCa : [clientCa, frontProxyCa];
  return { cert, key, ca, minVersion: 'TLSv1.2', secureOptions: constants.SSL_OP_NO_TICKET, ...settings };
}

/** Returns the paths of the serving certificate and its key. */
export function servingFiles(flags: ApiServerFlags): { readonly cert: string; readonly key: string } {
  const { 'tls-cert-file': cert, 'tls-private-key-file': key, 'cert-dir': folder } = flags;
  if (cert !== undefined && key !== undefined) return { cert, key };
  if (cert === undefined && key === undefined && folder !== undefined)
    return { cert: join(folder, 'apiserver.crt'), key: join(folder, 'apiserver.key') };
  throw new UsageError('specify both --tls-cert-file and --tls-private-key-file, or only --cert-dir');
}

/** Creates a certificate if `--cert-dir` has none. The file includes its new CA, for clients to trust. */
export async function ensureServingFiles(flags: ApiServerFlags, nowMs: number): Promise<void> {
  const files = servingFiles(flags);
  if (flags['tls-cert-file'] !== undefined || pathExists(files.cert) || pathExists(files.key)) return;
  const { createAuthority, issueCertificate } = await import('@kubelab/pki');
  const networks = splitList(flags['service-cluster-ip-range']).flatMap((cidr) => parseNetwork(cidr) ?? []);
  const own = [flags['advertise-address'] ?? '', ...splitList(flags['bind-address'])].filter(parseIp);
  const request = {
    commonName: 'kube-apiserver',
    dnsNames: ['localhost', 'kubernetes', 'kubernetes.default', 'kubernetes.default.svc'],
    ipAddresses: ['127.0.0.1', ...own, ...networks.map((network) => addressAt(network, 1))],
    usages: ['server' as const],
  };
  const authority = await createAuthority('kube-apiserver-ca', nowMs);
  const { cert, key } = await issueCertificate(authority, request, nowMs);
  mkdirSync(dirname(files.cert), { recursive: true });
  replaceFileSync(files.key, key, { mode: 0o600 });
  replaceFileSync(files.cert, cert + authority.cert);
}

/** Reads the files that the flags name. `paths` lists them. */
export function readTls(flags: TlsFlags) {
  const paths = new Set<string>();
  const read = (path: string) => {
    paths.add(path);
    return readFileSync(path, 'utf8');
  };
  const { cert, key } = servingFiles(flags);
  const proxyCa = flags['requestheader-client-ca-file'];
  const tls = {
    cert: read(cert),
    key: read(key),
    clientCa: read(flags['client-ca-file']),
    frontProxyCa: proxyCa === undefined ? undefined : read(proxyCa),
    settings: settingsOf(flags),
  };
  const named = flags['tls-sni-cert-key'].map((text) => {
    const [, certFile = '', keyFile = '', hosts] = /^([^,:]+),([^,:]+)(?::(.+))?$/.exec(text) ?? [];
    if (certFile === '')
      throw new UsageError(`--tls-sni-cert-key must be CERT,KEY or CERT,KEY:NAME,...: ${text}`);
    const pair = { cert: read(certFile), key: read(keyFile) };
    const certificate = new X509Certificate(pair.cert);
    const serves = (host: string) =>
      hosts?.split(',').some((name) => name === host || name === host.replace(/^[^.]+/, '*')) ??
      certificate.checkHost(host) !== undefined;
    return { serves, context: createSecureContext(secureOptionsOf({ ...tls, ...pair })) };
  });
  return { ...tls, paths, contextFor: (host: string) => named.find(({ serves }) => serves(host))?.context };
}

function settingsOf(flags: ApiServerFlags): SecureContextOptions {
  const ciphers = flags['tls-cipher-suites']?.flatMap(openSslCipher).join(':');
  const ecdhCurve = flags['tls-curve-preferences']?.map((number) => CURVES[number] ?? number).join(':');
  return { ...(ciphers && { ciphers }), ...(ecdhCurve && { ecdhCurve }) };
}

/**
 * Converts the standard name of a cipher suite to OpenSSL's. As in Go, the suites of TLS 1.3 cannot be
 * chosen.
 */
function openSslCipher(suite: string): string[] {
  const name = suite
    .replace(/^TLS_(RSA_WITH_)?|WITH_|CBC_|(?<=WITH_CHACHA20_POLY1305)_SHA256/g, '')
    .replace('AES_', 'AES')
    .replaceAll('_', '-');
  if (getCiphers().includes(suite.toLowerCase())) return [];
  if (getCiphers().includes(name.toLowerCase())) return [name];
  throw new UsageError(`--tls-cipher-suites: ${suite} is not supported`);
}

/**
 * Calls `apply` when a file has changed, or when the returned function is called. If the files are invalid,
 * for example while only one of a pair is replaced, nothing changes.
 */
export function followTls(
  paths: Iterable<string>,
  { flags, log, onStop }: Pick<ComponentContext<never>, 'log' | 'onStop'> & { readonly flags: TlsFlags },
  apply: (tls: ReturnType<typeof readTls>) => Promise<void>,
): () => void {
  const reload = async () => {
    const tls = readTls(flags);
    createSecureContext(secureOptionsOf(tls));
    for (const ca of [tls.clientCa, tls.frontProxyCa]) if (ca !== undefined) void new X509Certificate(ca);
    await apply(tls);
    log.info('certificates reloaded');
  };
  const onChange = () =>
    void reload().catch((error: unknown) =>
      log.warn('failed to reload the certificates', { err: errorMessage(error) }),
    );
  for (const path of paths) {
    watchFile(path, { interval: POLL_MS, persistent: false }, onChange);
    onStop(() => unwatchFile(path, onChange));
  }
  return onChange;
}
