import type { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createSecureContext, type SecureContextOptions } from 'node:tls';
import type { Logger } from '@kubelab/component-base';
import { errorMessage } from '@kubelab/component-base/errors';
import { type ClientTls, isSecure, type ServerTls } from '@kubelab/rpc';
import type { EtcdFlags } from '../flags/check.ts';
import { ConfigError } from '../flags/config-error.ts';
import { ciphersOf } from './cipher-suites.ts';
import { freshFiles } from './fresh-files.ts';
import { selfSigned } from './self-signed.ts';

/**
 * The TLS settings of a client or peer listener: its certificate, and which clients it accepts. Also has the
 * settings for outgoing calls to other members, which use the same certificate.
 */
export interface ListenerSecurity {
  /** Settings for a listen URL; undefined for http. Throws for https without a certificate. */
  readonly at: (url: string) => ServerTls | undefined;
  /**
   * The TLS settings for connections to other members. Undefined if there is no CA to verify their
   * certificates.
   */
  readonly outgoing: ClientTls | undefined;
}

export interface ListenerSecurityOptions {
  readonly dataDir: string;
  readonly nowMs: number;
  readonly log: Logger;
}

type Side = 'client' | 'peer';
type Files = Readonly<ReturnType<typeof filesOf>>;

function filesOf(side: Side, flags: EtcdFlags) {
  const isPeer = side === 'peer';
  const prefix = isPeer ? 'peer-' : '';
  return {
    /** `''` or `peer-`, the prefix of the flags' names. */
    prefix,
    urls: [...flags[`listen-${side}-urls`], ...(isPeer ? [] : (flags['listen-client-http-urls'] ?? []))],
    cert: flags[`${prefix}cert-file`],
    key: flags[`${prefix}key-file`],
    ca: flags[`${prefix}trusted-ca-file`],
    crl: flags[`${side}-crl-file`],
    isCertNeeded: flags[`${prefix}client-cert-auth`],
    isAuto: flags[`${prefix}auto-tls`],
    hosts: flags[`${side}-cert-allowed-hostname`] ?? [],
    commonNames: isPeer ? (flags['peer-cert-allowed-cn'] ?? []) : [],
  };
}

export async function listenerSecurity(
  side: Side,
  flags: EtcdFlags,
  options: ListenerSecurityOptions,
): Promise<ListenerSecurity> {
  const given = filesOf(side, flags);
  const { prefix, isCertNeeded, hosts, commonNames } = given;
  const { log, dataDir, nowMs } = options;
  if ((given.cert === undefined) !== (given.key === undefined))
    throw new ConfigError(`--${prefix}cert-file and --${prefix}key-file must both be present`);
  if (isCertNeeded && given.ca === undefined)
    throw new ConfigError(`--${prefix}client-cert-auth needs --${prefix}trusted-ca-file`);
  if (hosts.length > 0 && commonNames.length > 0)
    throw new ConfigError(`AllowedCNs and AllowedHostnames are mutually exclusive`);
  const isMade = given.isAuto && given.cert === undefined;
  if (given.isAuto && !isMade)
    log.warn('ignoring auto TLS since certs given', { flag: `--${prefix}auto-tls` });
  const years = flags['self-signed-cert-validity'];
  const made = isMade ? await selfSigned(dataDir, side, { urls: given.urls, years, nowMs }) : {};
  const files: Files = { ...given, ...made };
  const { server, outgoing } = readable(prefix, side, () => ({
    server: serverTls(files, flags, log),
    outgoing: outgoingTls(files, log, isMade),
  }));
  return {
    at: (url) => {
      if (!isSecure(url)) return undefined;
      if (server !== undefined) return server;
      const files = `--${prefix}cert-file, --${prefix}key-file`;
      throw new ConfigError(
        `TLS key/cert (${files}) must be provided for ${side} url ${url} with HTTPS scheme`,
      );
    },
    outgoing,
  };
}

/** Calls `read`, and adds the names of the related TLS flags to any error that it throws. */
function readable<T>(prefix: string, side: Side, read: () => T): T {
  try {
    return read();
  } catch (error) {
    const names = `--${prefix}cert-file, --${prefix}key-file, --${prefix}trusted-ca-file, --${side}-crl-file`;
    throw new ConfigError(`${errorMessage(error)} (check ${names})`);
  }
}

function serverTls(files: Files, flags: EtcdFlags, log: Logger): ServerTls | undefined {
  const { cert, key, ca, crl, hosts, commonNames } = files;
  if (cert === undefined || key === undefined) return undefined;
  const max = flags['tls-max-version'];
  const fixed = {
    ciphers: ciphersOf(flags['cipher-suites'] ?? []),
    minVersion: flags['tls-min-version'] === 'TLS1.3' ? 'TLSv1.3' : 'TLSv1.2',
    maxVersion: max === 'TLS1.2' ? 'TLSv1.2' : 'TLSv1.3',
    accepts:
      hosts.length === 0 && commonNames.length === 0
        ? undefined
        : (certificate: X509Certificate) =>
            hosts.some(
              (host) => certificate.checkHost(host) !== undefined || certificate.checkIP(host) !== undefined,
            ) || commonNames.includes(commonNameOf(certificate)),
  } as const;
  const read = (): ServerTls => {
    const security = {
      ...fixed,
      cert: readFileSync(cert),
      key: readFileSync(key),
      // As in etcd, a trusted CA implies that clients need certificates.
      clientCa: ca === undefined ? undefined : readFileSync(ca),
      crl: crl === undefined ? undefined : crlPem(readFileSync(crl)),
    };
    requireUsable({ ...security, ca: security.clientCa }, [cert, key]);
    return security;
  };
  const current = freshFiles([cert, key, ca, crl], read, log);
  return { ...current(), current };
}

function outgoingTls({ cert, key, ca }: Files, log: Logger, isMade: boolean): ClientTls | undefined {
  if (isMade && cert !== undefined && key !== undefined) {
    const own = { cert: readFileSync(cert), key: readFileSync(key) };
    return { ...own, ca: own.cert, skipVerify: true };
  }
  if (ca === undefined) return undefined;
  const read = (): ClientTls => {
    const own =
      cert === undefined || key === undefined ? {} : { cert: readFileSync(cert), key: readFileSync(key) };
    const security = { ...own, ca: readFileSync(ca) };
    requireUsable(security, [cert, key, ca]);
    return security;
  };
  const current = freshFiles([cert, key, ca], read, log);
  return { ...current(), current };
}

/** Checks that the options form a valid TLS context. @throws Error that includes the file paths */
function requireUsable(options: SecureContextOptions, paths: readonly (string | undefined)[]): void {
  try {
    createSecureContext(options);
  } catch (cause) {
    const files = paths.filter((path) => path !== undefined).join(', ');
    throw new Error(`${files}: ${(cause as Error).message}`, { cause });
  }
}

function commonNameOf({ subject }: X509Certificate): string {
  return /^CN=(.*)$/m.exec(subject)?.[1] ?? '';
}

/** Returns a CRL in PEM format, converting it from DER if necessary, because etcd accepts both. */
function crlPem(bytes: Buffer): Buffer | string {
  if (bytes.includes('-----BEGIN')) return bytes;
  const lines = bytes.toString('base64').replaceAll(/(.{64})/g, '$1\n');
  return `-----BEGIN X509 CRL-----\n${lines}\n-----END X509 CRL-----\n`;
}
