import { readFile } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import { request, type RequestOptions } from 'node:https';
import type { TLSSocket } from 'node:tls';

export interface Sent extends RequestOptions {
  /** Sent as JSON. */
  readonly body?: unknown;
}

/**
 * Sends a request and returns the response unread. `timeout` is an idle timeout, which also applies while the
 * response is read.
 */
export async function sendRequest(url: string, { body, ...options }: Sent): Promise<IncomingMessage> {
  const open = url.startsWith('http:')
    ? (await import('@kubelab/component-base/http')).http.request
    : request;
  return new Promise((resolve, reject) => {
    const outgoing = open(url, options, resolve);
    if (options.timeout !== undefined)
      outgoing.once('timeout', () => outgoing.destroy(new Error(`${url} timed out`)));
    outgoing.on('error', reject).end(body === undefined ? undefined : JSON.stringify(body));
  });
}

/** Returns the user name from the client certificate's common name. */
export function identityOf(request: IncomingMessage): string {
  return String((request.socket as TLSSocket).getPeerCertificate().subject?.CN ?? '');
}

/** A CA, a certificate and its key, in PEM format. */
export type TlsFiles = Readonly<Record<'ca' | 'cert' | 'key', string>>;

export async function readTlsFiles(ca: string, cert: string, key: string): Promise<TlsFiles> {
  const read = (path: string) => readFile(path, 'utf8');
  return { ca: await read(ca), cert: await read(cert), key: await read(key) };
}
