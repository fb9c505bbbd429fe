import net from 'node:net';
import nodeTls from 'node:tls';
import { oncePer } from '@kubelab/component-base';
import { lookupOnce } from '@kubelab/component-base/lookup';
import { verifyingName } from '@kubelab/component-base/server-name';
import { type ClientTls, hostPort, isSecure, pem } from './tls.ts';

/**
 * Opens a connection to the host of `url`, or to the socket `unix:///path`. With TLS, `protocol` is offered
 * by ALPN.
 */
export function connectSocket(url: string, tls: ClientTls | undefined, protocol: string): net.Socket {
  if (!isSecure(url)) return net.connect(socketOptions(url));
  return nodeTls.connect({ ...socketOptions(url), ...tlsOptions(url, tls, protocol) });
}

/** Returns the `net.connect` options for a URL. */
export function socketOptions(url: string) {
  // `unix:///@name` is a socket in Linux's abstract namespace.
  if (url.startsWith('unix:')) return { path: url.replace(/^unix:(\/\/)?/, '').replace(/^\/@/, '\0') };
  return {
    host: hostOf(url),
    port: Number(hostPort(url).split(':').at(-1)),
    noDelay: true,
    lookup: lookupOnce,
  };
}

/** Returns the `tls.connect` options for a URL, using the current certificates. */
export function tlsOptions(
  url: string,
  given: ClientTls | undefined,
  protocol: string,
): nodeTls.ConnectionOptions {
  const tls = given?.current?.() ?? given;
  const host = hostOf(url);
  return {
    host,
    ...(tls === undefined ? {} : { secureContext: contextOf(tls) }),
    ...verifyingName(tls?.serverName ?? host),
    ALPNProtocols: [protocol],
    rejectUnauthorized: tls?.skipVerify !== true,
  };
}

function hostOf(url: string): string {
  return new URL(url).hostname.replace(/^\[(.*)\]$/, '$1');
}

/**
 * Caches the TLS context, because parsing certificates and keys costs more than a failed connection attempt.
 */
const contextOf = oncePer((tls: ClientTls) =>
  nodeTls.createSecureContext({ ca: pem(tls.ca), cert: pem(tls.cert), key: pem(tls.key) }),
);
