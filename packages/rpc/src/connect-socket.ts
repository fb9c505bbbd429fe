import net from 'node:net';
import nodeTls from 'node:tls';
import { oncePer } from '@kubelab/component-base';
import { lookupOnce } from '@kubelab/component-base/lookup';
import { type ClientTls, hostPort, isSecure, pem } from './tls.ts';

/** Opens a connection to the host of `url`, or to the socket `unix:///path`. With TLS, `protocol` is offered by ALPN. */
export function connectSocket(url: string, given: ClientTls | undefined, protocol: string): net.Socket {
  if (url.startsWith('unix:')) return net.connect({ path: url.replace(/^unix:(\/\/)?/, '') });
  const tls = given?.current?.() ?? given;
  const { hostname } = new URL(url);
  const host = hostname.replace(/^\[(.*)\]$/, '$1');
  const target = { host, port: Number(hostPort(url).split(':').at(-1)), noDelay: true, lookup: lookupOnce };
  if (!isSecure(url)) return net.connect(target);
  return nodeTls.connect({
    ...target,
    ...(tls === undefined ? {} : { secureContext: contextOf(tls) }),
    // SNI allows host names only, no addresses. The certificate is verified against the host in either case.
    ...(tls?.serverName === undefined && net.isIP(host) !== 0 ? {} : { servername: tls?.serverName ?? host }),
    ALPNProtocols: [protocol],
    rejectUnauthorized: tls?.skipVerify !== true,
  });
}

/** Reading certificates and keys costs more than an attempt to reach a server that is not there yet. */
const contextOf = oncePer((tls: ClientTls) =>
  nodeTls.createSecureContext({ ca: pem(tls.ca), cert: pem(tls.cert), key: pem(tls.key) }),
);
